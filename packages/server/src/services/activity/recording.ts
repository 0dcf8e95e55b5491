/** One measurement of `top`: the calls and watches of a member, and what other members have counted. */
import { Status } from '@quorate/grpc-server';
import type { Init, TopResponse } from '@quorate/proto';
import type { Steps } from '@quorate/runtime';
import { hostOf } from '../../apply/stamp.ts';
import { prefixOf } from '../../member/key-folders.ts';
import { firstKey } from '../../operation/access.ts';
import type { OpenWatches } from '../watch/watch-stream.ts';
import type { Author, BegunCall, CallObserver, EndedCall, ObservedStream } from './observed-calls.ts';
import { Counts, rowName, Tally } from './tally.ts';

const LISTS = ['users', 'clients', 'methods', 'prefixes', 'keys'] as const;
/** Of the streams whose bytes are not in the rows yet, and of the names that are remembered. */
const MAX_CACHED = 2_048;
const WATCHES_PER_STEP = 64;

export class Recording implements CallObserver {
  readonly seesReads = true;
  readonly #depth: number;
  readonly #separator: Uint8Array;
  readonly #total = new Counts();
  readonly #lists = {
    users: new Tally(),
    clients: new Tally(),
    methods: new Tally(),
    prefixes: new Tally(),
    keys: new Tally(),
  };
  /** A write can go to thousands of streams, so each of its messages has to be cheap. */
  readonly #sentBytes = new Map<ObservedStream, number>();
  readonly #userName = cached((user) => user);
  readonly #clientName = cached(hostOf);
  readonly #methodName = cached((path) => path.replace(/^\/.*\./, ''));

  constructor(depth: number, separator: Uint8Array) {
    this.#depth = depth;
    this.#separator = separator;
  }

  begin({ path, access, requestBytes }: BegunCall): (end: EndedCall) => void {
    const key = firstKey(access);
    const names = key === null ? null : this.#namesOf(key);
    return (end) => {
      const counts = new Counts();
      counts.calls = 1;
      counts.errors = end.status === Status.OK ? 0 : 1;
      counts.requestBytes = requestBytes;
      counts.responseBytes = end.responseBytes;
      counts.timeUs = Math.round(1_000 * end.elapsedMs);
      this.#addByAuthor(path, end, counts);
      if (names !== null) this.#addByKey(names, counts);
    };
  }

  sent(stream: ObservedStream, bytes: number): void {
    this.#sentBytes.set(stream, (this.#sentBytes.get(stream) ?? 0) + bytes);
    if (this.#sentBytes.size >= MAX_CACHED) this.#addSentBytes();
  }

  /** Adds what is known only at the end. */
  *finish(open: Iterable<OpenWatches>): Steps<void> {
    this.#addSentBytes();
    let visited = 0;
    for (const { call, watches, lagOf } of open) {
      const author = authorOf(call);
      for (const watch of watches) {
        const counts = new Counts();
        counts.watches = 1;
        counts.watchLag = lagOf(watch);
        this.#addByAuthor(call.path, author, counts);
        this.#addByKey(this.#namesOf(Buffer.from(watch.low, 'latin1')), counts);
        if (++visited % WATCHES_PER_STEP === 0) yield;
      }
    }
  }

  /** Adds what another member has counted. */
  merge(other: TopResponse): void {
    if (other.total !== undefined) this.#total.add(Counts.of(other.total));
    for (const list of LISTS)
      for (const row of other[list]) this.#lists[list].add(rowName(row.name), Counts.of(row));
  }

  report(limit: number): Init<TopResponse> {
    const lists = LISTS.map((list) => [list, this.#lists[list].list(limit)]);
    return { total: { ...this.#total }, ...Object.fromEntries(lists) };
  }

  #namesOf(key: Uint8Array): KeyNames {
    const name = rowName(key);
    return { key: name, prefix: name.slice(0, prefixOf(key, this.#depth, this.#separator).length) };
  }

  #addSentBytes(): void {
    for (const [stream, bytes] of this.#sentBytes) {
      const counts = new Counts();
      counts.responseBytes = bytes;
      this.#addByAuthor(stream.path, authorOf(stream), counts);
    }
    this.#sentBytes.clear();
  }

  #addByAuthor(path: string, { user, peer }: Author, counts: Counts): void {
    this.#total.add(counts);
    this.#lists.users.add(this.#userName(user), counts);
    this.#lists.clients.add(this.#clientName(peer), counts);
    this.#lists.methods.add(this.#methodName(path), counts);
  }

  #addByKey({ key, prefix }: KeyNames, counts: Counts): void {
    this.#lists.prefixes.add(prefix, counts);
    this.#lists.keys.add(key, counts);
  }
}

interface KeyNames {
  readonly key: string;
  readonly prefix: string;
}

function authorOf({ caller, peer }: ObservedStream): Author {
  return { user: caller?.user ?? '', peer };
}

/** Turns texts that come again and again into the names of rows. */
function cached(nameOf: (text: string) => string): (text: string) => string {
  const names = new Map<string, string>();
  return (text) => {
    if (names.size >= MAX_CACHED) names.clear();
    return names.getOrInsertComputed(text, () => rowName(Buffer.from(nameOf(text))));
  };
}
