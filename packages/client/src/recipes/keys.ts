/** Ephemeral and sequential keys, after ZooKeeper's `create`. */
import type { Bytes } from '../base/bytes.ts';
import { checkOptions } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import { ABORT_RULES, type AbortOptions } from '../base/options.ts';
import { between } from '../base/range.ts';
import type { KeyValue } from '../base/response.ts';
import { unlessAborted } from '../base/waiting.ts';
import { contend } from '../keyspace/contention.ts';
import { compare, op, type Txn } from '../kv/txn.ts';
import { type RecipeClient, SESSION_RULES, type SessionOptions } from './client.ts';

export interface CreatedKey {
  readonly key: string;
  /** The revision of its creation, usable as a fencing token. */
  readonly revision: number;
}

const DIGITS = 10;
const SEQUENCE_NUMBER = /^\d{10}$/;

/** @returns null if the key already exists */
export async function createKey(
  client: RecipeClient,
  key: string,
  value: Bytes,
  options: SessionOptions = {},
): Promise<CreatedKey | null> {
  checkOptions(options, SESSION_RULES);
  const { succeeded, header } = await creation(client, key, value, options).commit();
  return succeeded ? { key, revision: header.revision } : null;
}

/**
 * Creates the key `prefix` + ten digits. Keys appear in the order of their numbers, and no number is reused
 * as long as the key `prefix` + `~sequence` is kept.
 */
export async function createSequentialKey(
  client: RecipeClient,
  prefix: string,
  value: Bytes,
  options: SessionOptions & AbortOptions = {},
): Promise<CreatedKey> {
  checkOptions(options, { ...SESSION_RULES, ...ABORT_RULES });
  const sequence = `${prefix}~sequence`;
  const attempt = async (): Promise<CreatedKey | null> => {
    const next = (await unlessAborted(() => client.kv.get(sequence), options.signal))?.version ?? 0;
    if (next >= 10 ** DIGITS) throw localError('INVALID_ARGUMENT', 'the sequence is exhausted');
    const key = prefix + String(next).padStart(DIGITS, '0');
    const result = await client.kv
      .txn()
      .if(compare.version(sequence, '=', next))
      .do(op.txn(creation(client, key, value, options)), op.put(sequence, ''))
      .commit();
    const [created] = result.responses;
    if (created?.kind === 'txn' && created.succeeded) return { key, revision: result.header.revision };
    // Either a key of that name was written by other means, or another caller got the number.
    return result.succeeded ? attempt() : null;
  };
  return contend(client, sequence, options.signal, attempt);
}

/** The sequential keys of `prefix`, oldest first. */
export async function listSequentialKeys(client: RecipeClient, prefix: string): Promise<KeyValue[]> {
  const { kvs } = await client.kv.range(between(`${prefix}0`, `${prefix}:`));
  return kvs.filter(({ name }) => SEQUENCE_NUMBER.test(name.slice(prefix.length)));
}

function creation(client: RecipeClient, key: string, value: Bytes, { session }: SessionOptions): Txn {
  return client.kv
    .txn()
    .if(compare.version(key, '=', 0))
    .do(op.put(key, value, { lease: session?.leaseId ?? 0n }));
}
