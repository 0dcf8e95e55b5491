/** The two forms that errors take in the v2 API. */

const KEY_ERRORS = {
  KEY_NOT_FOUND: [100, 404, 'Key not found'],
  COMPARE_FAILED: [101, 412, 'Compare failed'],
  NOT_A_FILE: [102, 403, 'Not a file'],
  NOT_A_DIRECTORY: [104, 400, 'Not a directory'],
  KEY_EXISTS: [105, 412, 'Key already exists'],
  ROOT_READ_ONLY: [107, 400, 'Root is read only'],
  DIRECTORY_NOT_EMPTY: [108, 403, 'Directory not empty'],
  UNAUTHORIZED: [110, 401, 'The request requires user authentication'],
  PREV_VALUE_REQUIRED: [201, 400, 'PrevValue is Required in POST form'],
  BAD_TTL: [202, 400, 'The given TTL in POST form is not a number'],
  BAD_INDEX: [203, 400, 'The given index in POST form is not a number'],
  BAD_FIELD: [209, 400, 'Invalid field'],
  BAD_FORM: [210, 400, 'Invalid POST form'],
  REFRESH_WITH_VALUE: [211, 400, 'Value provided on refresh'],
  REFRESH_WITHOUT_TTL: [212, 400, 'A TTL must be provided on refresh'],
  INTERNAL: [300, 500, 'Raft Internal Error'],
  HISTORY_CLEARED: [401, 400, 'The event in requested index is outdated and cleared'],
} as const satisfies Record<string, readonly [errorCode: number, status: number, message: string]>;

/** An error of `/v2/keys`. */
export class KeyError extends Error {
  override readonly name = 'KeyError';
  readonly status: number;
  readonly body: { errorCode: number; message: string; cause: string | undefined; index: number };

  /** @param index the v2 index; 0 when the request did not get as far as the store */
  constructor(error: keyof typeof KEY_ERRORS, cause: string, index = 0) {
    const [errorCode, status, message] = KEY_ERRORS[error];
    super(message);
    this.status = status;
    this.body = { errorCode, message, cause: cause || undefined, index };
  }

  get headers(): Record<string, string> {
    return { 'X-Etcd-Index': `${this.body.index}` };
  }
}

/** An error of any other endpoint: a status and `{"message":...}`. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function unauthorized(): HttpError {
  return new HttpError(401, 'Insufficient credentials');
}
