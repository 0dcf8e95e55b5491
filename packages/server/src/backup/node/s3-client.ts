/** The AWS SDK's S3 client, configured by the variables and files that AWS's own tools read. */
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import type { Environment } from '../../config/environment.ts';
import { ConfigError } from '../../config/errors.ts';
import { S3Transport } from './s3-transport.ts';

const DEFAULT_REGION = 'us-east-1';
/** A restore reads thousands of files, and S3 fails a request now and then. */
const DEFAULT_ATTEMPTS = 5;

/**
 * What `environment` does not settle, such as a role or a profile, the SDK looks up for this process.
 * @throws ConfigError
 */
export function createS3Client(environment: Environment): S3Client {
  const endpoint = endpointOf(environment);
  const credentials = accessKeyOf(environment);
  const region = environment.AWS_REGION || environment.AWS_DEFAULT_REGION;
  const client = new S3Client({
    ...(endpoint !== null && { endpoint }),
    ...(credentials !== null && { credentials }),
    // With an access key, nothing should wait for a metadata service that only AWS has.
    region: region || (credentials === null ? regionOfProfileOrInstance() : DEFAULT_REGION),
    forcePathStyle: !isVirtualHosted(environment, endpoint === null),
    maxAttempts: Number(environment.AWS_MAX_ATTEMPTS) || DEFAULT_ATTEMPTS,
    requestHandler: new S3Transport(),
    // Not all servers know the newer checksums. Uploads carry an MD5, and each file has a checksum inside.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
  });
  client.middlewareStack.add(
    (next) => (args) => {
      const { headers } = args.request as { headers: Record<string, string> };
      // The signature covers the MD5, so the SDK need not block the event loop to hash the body once more.
      if ('content-md5' in headers) headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD';
      return next(args);
    },
    { step: 'build' },
  );
  return client;
}

function endpointOf(environment: Environment): string | null {
  const url = environment.AWS_ENDPOINT_URL_S3 || environment.AWS_ENDPOINT_URL;
  if (!url) return null;
  if (/^https?:\/\/[^/@?#]+\/?$/.test(url) && URL.canParse(url)) return url;
  throw new ConfigError('AWS_ENDPOINT_URL must be http://HOST[:PORT] or https://HOST[:PORT]');
}

function accessKeyOf(environment: Environment): NonNullable<S3ClientConfig['credentials']> | null {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = environment;
  const { AWS_SESSION_TOKEN: sessionToken } = environment;
  if (accessKeyId && secretAccessKey)
    return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  if (!accessKeyId && !secretAccessKey) return null;
  throw new ConfigError('give both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither');
}

function regionOfProfileOrInstance(): () => Promise<string> {
  let found: Promise<string> | undefined;
  return () => {
    found ??= new S3Client().config.region().catch(() => DEFAULT_REGION);
    return found;
  };
}

/** Whether the bucket is named in the host and not in the path. Most servers other than AWS need the path. */
function isVirtualHosted(environment: Environment, isAws: boolean): boolean {
  const value = environment.AWS_VIRTUAL_HOSTED_STYLE_REQUEST || String(isAws);
  if (value === 'true' || value === 'false') return value === 'true';
  throw new ConfigError('AWS_VIRTUAL_HOSTED_STYLE_REQUEST must be true or false');
}
