/** Every server here is a mock on loopback. `tests/support/setup.ts` keeps the SDK away from any other. */
import { createHash } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http, { type IncomingHttpHeaders, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { S3Storage } from './s3-storage.ts';

const KEY = { AWS_ACCESS_KEY_ID: 'user', AWS_SECRET_ACCESS_KEY: 'password' };
const ONCE = { ...KEY, AWS_MAX_ATTEMPTS: '1' };
const BYTES = Buffer.from('content');

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

async function listen(listener: RequestListener): Promise<string> {
  const server = http.createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function servedBy(listener: RequestListener, variables: object = ONCE): Promise<S3Storage> {
  return new S3Storage('bucket', '', { AWS_ENDPOINT_URL: await listen(listener), ...variables });
}

type Answer = (response: ServerResponse) => unknown;

const errorDocument = (code: string, more = ''): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>In its own words.</Message>${more}</Error>`;
const failing =
  (status: number, code: string): Answer =>
  (response) =>
    response.writeHead(status).end(errorDocument(code));
const hangUp: Answer = (response) => response.destroy();
const cutOff: Answer = (response) =>
  response.writeHead(200, { 'content-length': 9 }).write('a', () => response.destroy());
const content: Answer = (response) => response.end(BYTES);
const empty: Answer = (response) => response.end();
const webPage: Answer = (response) =>
  response.writeHead(200, { 'content-type': 'text/html' }).end('<html><body>Back soon</body></html>');
const lateError: Answer = (response) => response.end(`${errorDocument('InternalError')}\n`);

function page(names: string[], next: number | null): string {
  const objects = names.map((name) => `<Contents><Key>s/${name}</Key><Size>1</Size></Contents>`).join('');
  const token = next === null ? '' : `<NextContinuationToken>${next}</NextContinuationToken>`;
  return `<ListBucketResult><IsTruncated>${next !== null}</IsTruncated>${objects}${token}</ListBucketResult>`;
}

/** A storage whose server gives these answers in turn. */
const answering = (answers: Answer[], variables?: object): Promise<S3Storage> =>
  servedBy((request, response) => request.resume().on('end', () => answers.shift()!(response)), variables);

/** Makes an upload, and resolves with what the server saw of it. */
async function upload(variables: object, bytes = BYTES): Promise<IncomingHttpHeaders> {
  let seen = {};
  const storage = await servedBy((request, response) => {
    seen = { ...request.headers, path: request.url };
    request.resume().on('end', () => response.end());
  }, variables);
  await storage.put('file', bytes);
  return seen;
}

describe('failures', () => {
  test('a read outlasts a lost connection, a broken download and a busy server', async () => {
    const storage = await answering([hangUp, cutOff, lateError, failing(500, 'InternalError'), content], KEY);
    expect(await storage.get('file')).toEqual(BYTES);
  });

  test('a refusal is final', async () => {
    const storage = await answering([failing(403, 'AccessDenied'), content], KEY);
    await expect(storage.get('file')).rejects.toThrow(
      'cannot read s3://bucket/file: the server answered 403 AccessDenied: In its own words.',
    );
  });

  test.each<[string, Answer, boolean]>([
    ['fails', failing(500, 'InternalError'), true],
    ['is cut off', cutOff, true],
    ['is archived', failing(403, 'InvalidObjectState'), true],
    ['is an error with the status 200', lateError, true],
    ['is a web page', webPage, true],
    ['is throttled', failing(503, 'SlowDown'), false],
    ['is forbidden', failing(403, 'AccessDenied'), false],
    ['has no bucket', failing(404, 'NoSuchBucket'), false],
    ["meets a proxy's 404", (response) => response.writeHead(404).end('no route'), false],
  ])('whether to look for a way around an object that %s', async (_what, answer, isUnreadable) => {
    const storage = await answering([answer, (response) => response.end(page([], null))]);
    const error = await storage.get('file').catch((thrown) => thrown);
    expect(error.message).toContain('cannot read s3://bucket/file');
    expect(error.code === 'EIO').toBe(isUnreadable);
  });

  test('there is no way around an outage', async () => {
    const storage = await answering([failing(500, 'InternalError'), failing(500, 'InternalError')]);
    await expect(storage.get('file')).rejects.not.toHaveProperty('code');
  });

  test('an object is missing if S3 says so', async () => {
    expect(await (await answering([failing(404, 'NoSuchKey')])).get('file')).toBeNull();
  });

  test('removing an object that does not exist is no error, even if the server calls it one', async () => {
    const storage = await answering([failing(404, 'NoSuchKey'), failing(403, 'AccessDenied')]);
    await storage.remove('missing');
    await expect(storage.remove('forbidden')).rejects.toThrow('403');
  });

  test.each([
    ['an error', lateError],
    ['a web page', webPage],
  ])('an upload has failed if the status 200 comes with %s', async (_what, answer) => {
    await expect((await answering([answer])).put('file', BYTES)).rejects.toThrow('cannot write');
  });

  test.each<[string, Answer]>([
    [
      'a header',
      (response) =>
        response
          .writeHead(301, { 'x-amz-bucket-region': 'eu-west-1' })
          .end(errorDocument('PermanentRedirect')),
    ],
    [
      'the document',
      (response) =>
        response
          .writeHead(400)
          .end(errorDocument('AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>')),
    ],
  ])("an error keeps S3's message, and the bucket's region from %s", async (_where, answer) => {
    await expect((await answering([answer])).list()).rejects.toThrow(
      'In its own words. (the bucket is in the region eu-west-1, which AWS_REGION must name)',
    );
  });
});

describe('silence', () => {
  test('an upload that is not answered is sent again by itself', async () => {
    const answers: Answer[] = [() => {}, empty];
    await (await answering(answers, KEY)).put('file', BYTES);
    expect(answers).toEqual([]);
  });

  test('a server that is always slow is given more time', async () => {
    const storage = await servedBy((_request, response) => setTimeout(content, 2_200, response), KEY);
    expect(await storage.get('file')).toEqual(BYTES);
  });

  test('a server that switches protocols fails the request', async () => {
    const storage = await answering([
      (response) => response.writeHead(101, { connection: 'upgrade', upgrade: 'other' }).end(),
    ]);
    await expect(storage.remove('file')).rejects.toThrow('the server did not answer in time');
  });

  test('a request ends when the backup stops', async () => {
    const abort = new AbortController();
    const AWS_ENDPOINT_URL = await listen(() => abort.abort());
    const storage = new S3Storage('bucket', '', { ...KEY, AWS_ENDPOINT_URL }, abort.signal);
    await expect(storage.put('file', BYTES)).rejects.toThrow('aborted');
  });
});

describe('a listing', () => {
  test.each<[string, Answer]>([
    ['an error with the status 200', (response) => response.end(errorDocument('InternalError'))],
    ['such an error and a line end', lateError],
    ['a web page', webPage],
    ['other XML', (response) => response.end('<Status>ok</Status>')],
    ['empty', empty],
    ['half a document', (response) => response.end(page(['b', 'c'], null).slice(0, 100))],
    ['cut off', cutOff],
    ['truncated without a token', (response) => response.end(page(['b'], 2).replace(/<Next.*Token>/, ''))],
    ['the first one again', (response) => response.end(page(['a'], 1))],
  ])('fails if its second page is %s', async (_what, answer) => {
    const storage = await answering([(response) => response.end(page(['a'], 1)), answer]);
    await expect(storage.list('s')).rejects.toThrow('cannot list s3://bucket/');
  });

  test.each([
    ['has an object once that the server repeats', ['ab', 'ac'], 'abc'],
    ['looks past an empty page', ['a', '', 'b'], 'ab'],
    ['looks past a later name in a page', ['axb'], 'ab'],
    ['looks past a later name at the end of a page', ['ax', 'b'], 'ab'],
    ['is read to its end if it is not sorted', ['ba', 'x', 'c'], 'abc'],
    ['that is sorted so far ends at a page of later names', ['ab', 'x', 'c'], 'ab'],
  ])('%s', async (_what, pages, names) => {
    const storage = await servedBy(({ url = '' }, response) => {
      const at = Number(/continuation-token=(\d+)/.exec(url)?.[1] ?? 0);
      response.end(page([...pages[at]!], at + 1 < pages.length ? at + 1 : null));
    });
    const files = await storage.list('s', { from: 'a', to: 'm' });
    expect(files.map(({ path }) => path).sort()).toEqual([...names].map((name) => `s/${name}`));
  });
});

describe('an upload', () => {
  test('carries a signed checksum', async () => {
    const bytes = Buffer.alloc(1_200_000, 'abcdefg');
    expect(await upload(KEY, bytes)).toMatchObject({
      'content-md5': createHash('md5').update(bytes).digest('base64'),
      'x-amz-content-sha256': 'UNSIGNED-PAYLOAD',
      authorization: expect.stringContaining('content-md5'),
    });
  });

  test.each([
    [{}, undefined, undefined],
    [{ AWS_SERVER_SIDE_ENCRYPTION: 'AES256' }, 'AES256', undefined],
    [{ AWS_SSE_KMS_KEY_ID: 'alias/backup' }, 'aws:kms', 'alias/backup'],
  ])('asks for the encryption of %j', async (variables, method, key) => {
    const headers = await upload({ ...KEY, ...variables });
    expect(headers['x-amz-server-side-encryption']).toBe(method);
    expect(headers['x-amz-server-side-encryption-aws-kms-key-id']).toBe(key);
  });

  test.each([
    ['', /^s3\.localhost:\d+\/bucket\/file\?/],
    ['true', /^bucket\.s3\.localhost:\d+\/file\?/],
  ])('is addressed as AWS_VIRTUAL_HOSTED_STYLE_REQUEST=%s says', async (value, address) => {
    const { lookup } = dns;
    vi.spyOn(dns, 'lookup').mockImplementation((_name, ...rest) => lookup('127.0.0.1', ...rest));
    const url = await listen(({ headers, url }, response) => response.end(headers.host + url));
    const storage = new S3Storage('bucket', '', {
      ...KEY,
      AWS_ENDPOINT_URL: url.replace('127.0.0.1', 's3.localhost'),
      AWS_VIRTUAL_HOSTED_STYLE_REQUEST: value,
    });
    expect(String(await storage.get('file'))).toMatch(address);
  });

  test("goes through Node's proxy", async () => {
    const HTTP_PROXY = await listen(({ url }, response) => response.end(url));
    onTestFinished(http.setGlobalProxyFromEnv({ HTTP_PROXY }));
    const storage = new S3Storage('bucket', '', { ...ONCE, AWS_ENDPOINT_URL: 'http://127.0.0.1:1' });
    expect(String(await storage.get('file'))).toContain('http://127.0.0.1:1/bucket/file');
  });
});

describe('credentials', () => {
  const role = {
    AccessKeyId: 'role',
    SecretAccessKey: 'secret',
    Token: 'token',
    Expiration: '2999-01-01T00:00:00Z',
  };
  const signedAs = (key: string, region: string) => ({
    authorization: expect.stringMatching(`Credential=${key}/\\d+/${region}/s3/`),
    'x-amz-security-token': 'token',
  });

  function fileWith(text: string): string {
    const folder = mkdtempSync(join(tmpdir(), 'quorate-s3-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'file'), text);
    return join(folder, 'file');
  }

  test('a session token', async () => {
    expect(await upload({ ...KEY, AWS_SESSION_TOKEN: 'token' })).toMatchObject(signedAs('user', 'us-east-1'));
  });

  test('a profile, with its region', async () => {
    const keys = 'aws_access_key_id=saved\naws_secret_access_key=secret\naws_session_token=token';
    vi.stubEnv('AWS_CONFIG_FILE', fileWith(`[profile backup]\nregion=eu-north-1\n${keys}\n`));
    vi.stubEnv('AWS_PROFILE', 'backup');
    expect(await upload({})).toMatchObject(signedAs('saved', 'eu-north-1'));
  });

  test("an instance's role, with its region", async () => {
    const metadata = await listen(({ url = '' }, response) => {
      if (url.endsWith('/region')) response.end('eu-west-3');
      else response.end(url.endsWith('/security-credentials/name') ? JSON.stringify(role) : 'name');
    });
    vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', metadata);
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', undefined);
    expect(await upload({})).toMatchObject(signedAs('role', 'eu-west-3'));
  });

  test("a container's role", async () => {
    const agent = await listen((_request, response) => response.end(JSON.stringify(role)));
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', agent);
    expect(await upload({ AWS_REGION: 'eu-west-1' })).toMatchObject(signedAs('role', 'eu-west-1'));
  });

  test("the role of a pod's service account", async () => {
    const fields = Object.entries({ ...role, SessionToken: role.Token })
      .map(([name, value]) => `<${name}>${value}</${name}>`)
      .join('');
    const result = `<AssumeRoleWithWebIdentityResult><Credentials>${fields}</Credentials></AssumeRoleWithWebIdentityResult>`;
    const sts = await listen((_request, response) => response.end(`<Response>${result}</Response>`));
    vi.stubEnv('AWS_ENDPOINT_URL_STS', sts);
    vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', fileWith('a token of the pod'));
    vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/backup');
    expect(await upload({ AWS_REGION: 'eu-west-1' })).toMatchObject(signedAs('role', 'eu-west-1'));
  });

  test('without any, the error says what to set', async () => {
    await expect(upload({})).rejects.toThrow('set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or provide');
  });
});

test.each([
  [{ AWS_SECRET_ACCESS_KEY: '' }, 'give both'],
  [{ AWS_ENDPOINT_URL: '127.0.0.1:1' }, 'AWS_ENDPOINT_URL must be'],
  [{ AWS_VIRTUAL_HOSTED_STYLE_REQUEST: 'yes' }, 'must be true or false'],
  [{ AWS_SERVER_SIDE_ENCRYPTION: 'aes' }, 'must be AES256 or aws:kms or aws:kms:dsse'],
  [{ AWS_SERVER_SIDE_ENCRYPTION: 'AES256', AWS_SSE_KMS_KEY_ID: 'k' }, 'since AWS_SSE_KMS_KEY_ID is set'],
])('%j is refused at once', (variables, message) => {
  const environment = { ...KEY, AWS_ENDPOINT_URL: 'http://127.0.0.1:1', ...variables };
  expect(() => new S3Storage('bucket', '', environment)).toThrow(message);
});
