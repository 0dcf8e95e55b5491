/** The keys of a view, and what each reader of its changes has yet to be told. */
import { type Bytes, copyBytes, equalBytes, toBytes } from '../base/bytes.ts';
import { InvalidValueError } from '../base/errors.ts';
import { type KeyValue, withBytes } from '../base/response.ts';
import { frozenCopy } from './read-only.ts';
import type { ReplicaContent } from './replica.ts';
import { SortedMap } from './sorted-map.ts';

/** May throw an `InvalidValueError`. */
export type Decode<Value> = (kv: KeyValue) => Value | Promise<Value>;

/** A record, and either its value or why it has none. */
export interface Entry<Value> {
  readonly id: string;
  readonly name: string;
  readonly value: Value | null;
  readonly isShareable: boolean;
  readonly error: InvalidValueError | null;
  readonly modRevision: number;
  readonly bytes: Uint8Array;
}

/** For each key that has changed, the state that one reader last knew. */
export type Backlog<Value> = Map<string, Entry<Value> | undefined>;

export class ViewContent<Value> implements ReplicaContent<Entry<Value>> {
  /** All entries, by their ids. */
  readonly entries = new Map<string, Entry<Value>>();
  readonly valid = new SortedMap<Entry<Value>>();
  readonly invalid = new SortedMap<Entry<Value>>();
  /** Each with the function that tells its reader of more. */
  readonly backlogs = new Map<Backlog<Value>, () => void>();
  private readonly decode: Decode<Value>;

  constructor(decode: Decode<Value>) {
    this.decode = decode;
  }

  find(key: Bytes): Entry<Value> | undefined {
    return (typeof key === 'string' && this.entries.get(key)) || this.entries.get(entryId(key));
  }

  async toEntry(record: KeyValue): Promise<Entry<Value>> {
    // The record's bytes would keep the whole response in memory.
    const kv = withBytes(record, copyBytes(record.key), copyBytes(record.value));
    const { name, modRevision, value: bytes } = kv;
    const id = NOT_ASCII.test(name) ? entryId(kv.key) : name;
    try {
      const { value, isShareable } = frozenCopy(await this.decode(kv));
      return { id, name, value, isShareable, error: null, modRevision, bytes };
    } catch (cause) {
      // A value that is nested too deeply for the copy must not end the view either.
      const error =
        cause instanceof InvalidValueError
          ? cause
          : new InvalidValueError(name, [{ message: String(cause) }], cause);
      return { id, name, value: null, isShareable: true, error, modRevision, bytes };
    }
  }

  reset(listed: readonly Entry<Value>[]): void {
    const gone = new Set(this.entries.keys());
    for (const { id } of listed) gone.delete(id);
    for (const id of gone) this.set(id, undefined);
    this.apply(listed);
  }

  apply(changes: readonly (Entry<Value> | Uint8Array)[]): void {
    for (const change of changes) {
      if ('id' in change) this.set(change.id, change);
      else this.set(entryId(change), undefined);
    }
    for (const wake of this.backlogs.values()) wake();
  }

  private set(id: string, now: Entry<Value> | undefined): void {
    const before = this.entries.get(id);
    if (isSame(before, now)) return;
    if (now === undefined) this.entries.delete(id);
    else this.entries.set(id, now);
    this.valid.set(id, now?.error ? undefined : now);
    if (before?.error || now?.error) this.invalid.set(id, now?.error ? now : undefined);
    for (const backlog of this.backlogs.keys()) {
      if (!backlog.has(id)) backlog.set(id, before);
      // Keys that come and go must not pile up behind a slow reader.
      else if (now === undefined && backlog.get(id) === undefined) backlog.delete(id);
    }
  }
}

/** What a reader gets of an entry. */
export function readValue<Value>({ value, isShareable }: Entry<Value>): Value {
  return (isShareable ? value : frozenCopy(value).value) as Value;
}

/** After a restore, the same revision can stand for another value. */
export function isSame(one: Entry<unknown> | undefined, other: Entry<unknown> | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return one.modRevision === other.modRevision && equalBytes(one.bytes, other.bytes);
}

const NOT_ASCII = /\P{ASCII}/u;
const LONE_SURROGATES = 0xdc00;

/**
 * A text that sorts as the key's bytes do. An ASCII key is its own id, so that a lookup need not encode it.
 * Other bytes become lone surrogates, which no well-formed text has.
 */
function entryId(key: Bytes): string {
  if (typeof key === 'string' && !NOT_ASCII.test(key)) return key;
  let id = '';
  for (const byte of toBytes(key)) id += String.fromCharCode(byte < 0x80 ? byte : LONE_SURROGATES + byte);
  return id;
}
