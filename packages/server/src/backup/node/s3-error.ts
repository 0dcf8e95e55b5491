/** A failed request to S3, with everything that the server said about it in the message. */

interface SdkError extends NodeJS.ErrnoException {
  readonly $response?: { readonly statusCode: number; readonly headers: Record<string, string | undefined> };
  /** These two are elements of S3's error document. */
  readonly Code?: string;
  readonly Region?: string;
}

export class S3Error extends Error {
  /** The HTTP status, or null if there was no response. */
  readonly status: number | null;
  /**
   * Whether other objects may still be readable. A server that has lost an object, as MinIO can, fails or
   * breaks off every read of it, and an archived one is refused. `SlowDown` is about the rate of requests.
   */
  readonly mayConcernObject: boolean;

  /** @param action what was tried, as in `read s3://bucket/key` */
  constructor(action: string, thrown: unknown) {
    const cause = thrown as SdkError;
    // The SDK's error is not kept as the cause, because the log would print its message a second time.
    super(`cannot ${action}: ${reasonOf(cause).replace(/\p{Cc}/gu, ' ')}`);
    this.status = cause.$response?.statusCode ?? null;
    this.mayConcernObject =
      ((this.status ?? 0) >= 500 && cause.name !== 'SlowDown') ||
      cause.code === 'ECONNRESET' ||
      cause.name === 'InvalidObjectState';
  }
}

function reasonOf(error: SdkError): string {
  const { $response: response, message } = error;
  if (response === undefined) {
    if (error.name === 'CredentialsProviderError')
      return `${message}; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or provide a profile or a role`;
    const isTimeout = error.name === 'TimeoutError' && (error.code ?? 'ETIMEDOUT') === 'ETIMEDOUT';
    // A failure to connect to each of several addresses has a code, but no message.
    return isTimeout ? 'the server did not answer in time' : message || (error.code ?? error.name);
  }

  const said =
    error.Code !== undefined ? `${error.Code}: ${message}` : "with something that is not in S3's format";
  const region = response.headers['x-amz-bucket-region'] ?? error.Region;
  const advice = response.statusCode <= 400 ? ', which AWS_REGION must name' : '';
  const where = region === undefined ? '' : ` (the bucket is in the region ${region}${advice})`;
  return `the server answered ${response.statusCode} ${said}${where}`;
}
