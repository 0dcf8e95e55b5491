/** The keys of a view, and what each reader of its changes has yet to be told. */
import { type Bytes, copyBytes, equalBytes, toBytes } from '../base/bytes.ts';
import { InvalidValueError } from '../base/errors.ts';
import { type KeyValue, withBytes } from '../base/response.ts';
import type { WatchBatch } from '../watch/watch.ts';
import { frozenCopy } from './read-only.ts';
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

/** An entry, or the key of one that is deleted. */
export type Update<Value> = Entry<Value> | Uint8Array;

/** A comparison of two listings takes this many keys in one step. */
const KEYS_PER_STEP = 10_000;

/** The entries of one listing, with the changes since. */
export class Listing<Value> {
  /** All entries, by their ids. */
  readonly entries = new Map<string, Entry<Value>>();
  readonly valid = new SortedMap<Entry<Value>>();
  readonly invalid = new SortedMap<Entry<Value>>();

  find(key: Bytes): Entry<Value> | undefined {
    return (typeof key === 'string' && this.entries.get(key)) || this.entries.get(entryId(key));
  }

  /** @returns the entry that it replaces */
  set(update: Update<Value>): Entry<Value> | undefined {
    const [id, now] = [idOf(update), 'id' in update ? update : undefined];
    const before = this.entries.get(id);
    if (now === undefined) this.entries.delete(id);
    else this.entries.set(id, now);
    this.valid.set(id, now?.error ? undefined : now);
    if (before?.error || now?.error) this.invalid.set(id, now?.error ? now : undefined);
    return before;
  }
}

export class ViewContent<Value> {
  /** No reader ever sees this one, so nobody needs the differences from it. */
  readonly #unlisted = new Listing<Value>();
  listing = this.#unlisted;
  /** Each with the function that tells its reader of more. */
  readonly backlogs = new Map<Backlog<Value>, () => void>();
  readonly #decode: Decode<Value>;

  constructor(decode: Decode<Value>) {
    this.#decode = decode;
  }

  async toEntry(record: KeyValue): Promise<Entry<Value>> {
    // The record's bytes would keep the whole response in memory.
    const kv = withBytes(record, copyBytes(record.key), copyBytes(record.value));
    const { name, modRevision, value: bytes } = kv;
    const id = NOT_ASCII.test(name) ? entryId(kv.key) : name;
    const known = this.listing.entries.get(id);
    if (known?.modRevision === modRevision && equalBytes(known.bytes, bytes)) return known;
    try {
      const { value, isShareable } = frozenCopy(await this.#decode(kv));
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

  async updatesOf({ events }: WatchBatch): Promise<Update<Value>[]> {
    const updates: Update<Value>[] = [];
    for (const { type, kv } of events) updates.push(type === 'put' ? await this.toEntry(kv) : kv.key);
    return updates;
  }

  /** The ids that `next` has deleted, and then those that it has set, in steps of bounded work. */
  *differencesTo(next: Listing<Value>): Generator<string[]> {
    const old = this.listing;
    if (old === this.#unlisted) return;
    let [ids, count]: [string[], number] = [[], 0];
    for (const listing of [old, next])
      for (const id of listing.entries.keys()) {
        const now = next.entries.get(id);
        if (listing === next ? !isSame(old.entries.get(id), now) : now === undefined) ids.push(id);
        if (++count % KEYS_PER_STEP > 0) continue;
        yield ids;
        ids = [];
      }
    yield ids;
  }

  /** @param ids at least those whose entries differ */
  replace(next: Listing<Value>, ids: readonly Iterable<string>[]): void {
    const { entries } = this.listing;
    this.listing = next;
    if (this.backlogs.size === 0) return;
    for (const some of ids) for (const id of some) this.#report(id, entries.get(id));
    for (const wake of this.backlogs.values()) wake();
  }

  /** Applies changes in their order. */
  apply(updates: readonly Update<Value>[]): void {
    for (const update of updates) this.#report(idOf(update), this.listing.set(update));
    for (const wake of this.backlogs.values()) wake();
  }

  #report(id: string, before: Entry<Value> | undefined): void {
    const now = this.listing.entries.get(id);
    if (isSame(before, now)) return;
    for (const backlog of this.backlogs.keys()) {
      if (!backlog.has(id)) backlog.set(id, before);
      // Keys that come and go must not pile up behind a slow reader.
      else if (now === undefined && backlog.get(id) === undefined) backlog.delete(id);
    }
  }
}

export function idOf(update: Update<unknown>): string {
  return 'id' in update ? update.id : entryId(update);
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
