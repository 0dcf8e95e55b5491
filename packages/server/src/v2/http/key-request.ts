/**
 * The parameters of `/v2/keys`. They are checked in etcd's order, which decides the error that is reported.
 */
import { parseBool } from '@quorate/go-compat/flags';
import { inOrderPath, isValidPath, MAX_PATH_BYTES, MAX_PATH_DEPTH } from '../../apply/v2/layout.ts';
import { NO_TTL, type WriteAction } from '../../apply/v2/operations.ts';
import { KeyError } from '../errors.ts';

const MAX_PARAMETERS = 256;
/** The same as for leases. */
const MAX_TTL_SEC = 9_000_000_000;

/** The first value of each parameter. Looking a name up here is far cheaper than in `URLSearchParams`. */
type Form = ReadonlyMap<string, string>;
const NO_PARAMETERS: Form = new Map();

export interface KeyRequest {
  readonly action: WriteAction | 'get' | 'wait';
  readonly path: string;
  readonly value: string;
  readonly prevValue: string;
  readonly prevIndex: bigint;
  readonly waitIndex: number;
  readonly ttlSec: number;
  readonly dir: boolean;
  readonly recursive: boolean;
  readonly refresh: boolean;
  readonly quorum: boolean;
  readonly stream: boolean;
  readonly noValueOnSuccess: boolean;
}

/**
 * @param urlPath what follows `/v2/keys`, decoded and clean
 * @param encoded the form body and the query, joined by `&`; the first value of a name counts
 * @throws KeyError
 */
export function parseKeyRequest(method: string, urlPath: string, encoded: string): KeyRequest {
  const form = parseForm(encoded);
  const prevIndex = unsigned(form, 'prevIndex', 'BAD_INDEX');
  const waitIndex = Number(unsigned(form, 'waitIndex', 'BAD_INDEX'));
  const recursive = flag(form, 'recursive');
  // Listings are always sorted.
  flag(form, 'sorted');
  const wait = flag(form, 'wait');
  const dir = flag(form, 'dir');
  const quorum = flag(form, 'quorum');
  const stream = flag(form, 'stream');
  if (wait && method !== 'GET') throw new KeyError('BAD_FIELD', '"wait" can only be used with GET requests');
  if (form.get('prevValue') === '') throw new KeyError('PREV_VALUE_REQUIRED', '"prevValue" cannot be empty');
  const prevValue = form.get('prevValue') ?? '';
  const noValueOnSuccess = flag(form, 'noValueOnSuccess');
  const ttlSec = form.get('ttl') ? Math.min(Number(unsigned(form, 'ttl', 'BAD_TTL')), MAX_TTL_SEC) : NO_TTL;
  const prevExist = form.has('prevExist') ? flag(form, 'prevExist', '') : null;
  const refresh = flag(form, 'refresh', '');
  const value = form.get('value') ?? '';
  if (refresh && value !== '') throw new KeyError('REFRESH_WITH_VALUE', 'A value was provided on a refresh');
  if (refresh && ttlSec === NO_TTL) throw new KeyError('REFRESH_WITHOUT_TTL', 'No TTL value set');

  const path = urlPath.replace(/\/$/, '');
  if (!isValidPath(method === 'POST' ? inOrderPath(path, 0) : path))
    throw new KeyError('BAD_FIELD', `a key has at most ${MAX_PATH_BYTES} bytes and ${MAX_PATH_DEPTH} levels`);
  // As in etcd, a quorum read does not wait.
  const action = wait && !quorum ? 'wait' : actionOf(method, prevExist, prevValue !== '' || prevIndex !== 0n);
  return {
    action,
    path,
    value,
    prevValue,
    prevIndex,
    waitIndex,
    ttlSec,
    dir,
    recursive,
    refresh,
    quorum,
    stream,
    noValueOnSuccess,
  };
}

function actionOf(method: string, prevExist: boolean | null, compares: boolean): KeyRequest['action'] {
  if (method === 'POST') return 'createInOrder';
  if (method === 'DELETE') return compares ? 'compareAndDelete' : 'delete';
  if (method !== 'PUT') return 'get';
  if (prevExist === false) return 'create';
  if (compares) return 'compareAndSwap';
  return prevExist ? 'update' : 'set';
}

function parseForm(encoded: string): Form {
  if (encoded === '') return NO_PARAMETERS;
  if (encoded.includes(';')) throw new KeyError('BAD_FORM', 'invalid semicolon separator in query');
  const badEscape = /%(?![0-9a-f]{2})[^&]{0,2}/i.exec(encoded)?.[0];
  if (badEscape !== undefined)
    throw new KeyError('BAD_FORM', `invalid URL escape ${JSON.stringify(badEscape)}`);
  if (encoded.split('&', MAX_PARAMETERS + 1).length > MAX_PARAMETERS)
    throw new KeyError('BAD_FORM', 'too many parameters');
  // Node would drop a leading `?`, and garble unescaped UTF-8 beside an escaped byte that is not UTF-8.
  const pairs = new URLSearchParams(`&${encoded.replaceAll(/\P{ASCII}+/gu, encodeURIComponent)}`);
  const form = new Map<string, string>();
  for (const [name, value] of pairs) form.getOrInsert(name, value);
  return form;
}

function unsigned(form: Form, name: string, error: 'BAD_INDEX' | 'BAD_TTL'): bigint {
  const text = form.get(name);
  if (text === undefined) return 0n;
  if (/^\d{1,64}$/.test(text) && BigInt(text) < 2n ** 64n) return BigInt(text);
  throw new KeyError(error, `invalid value for "${name}"`);
}

function flag(form: Form, name: string, quote = '"'): boolean {
  const text = form.get(name);
  if (text === undefined) return false;
  try {
    return parseBool(text);
  } catch {
    throw new KeyError('BAD_FIELD', `invalid value for ${quote}${name}${quote}`);
  }
}
