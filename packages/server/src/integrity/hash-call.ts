/**
 * The `hash-kv` call, which fetches a peer's HashKV at a revision. Sizes are in bytes.
 *
 *   request    revision (8), whether to catch up with the cluster first (1)
 *   response   status (1); if it is ANSWERED: hashed revision (8), compact revision (8), hash (4)
 */
import { CompactedError, FutureRevisionError, type Store } from '@quorate/mvcc';
import type { Done } from '../errors.ts';
import type { Network } from '../transport/network.ts';

const METHOD = 'hash-kv';
const REQUEST_BYTES = 9;
const RESPONSE_BYTES = 21;
const ANSWERED = 0;
const COMPACTED = 1;
const FUTURE = 2;

export interface KeysHash {
  readonly hash: number;
  /** The revision that was hashed. */
  readonly revision: number;
  readonly compactRevision: number;
}

export type HashAnswer = KeysHash | 'compacted' | 'future' | 'unanswered';

/** @param catchUp waits until everything committed is applied */
export function onHashCall(network: Network, store: Store, catchUp: (done: Done) => void): void {
  network.onCall(METHOD, (_from, request, done) => {
    if (request.length !== REQUEST_BYTES) {
      done(new Error('the question names a revision'), null);
      return;
    }
    const view = new DataView(request.buffer, request.byteOffset, REQUEST_BYTES);
    const revision = Number(view.getBigInt64(0));
    const answer = (): void =>
      hashAt(store, revision, (hash) => {
        if (hash === 'unanswered') done(new Error('the hash could not be made'), null);
        else done(null, encode(hash));
      });
    if (view.getUint8(8) === 0) answer();
    else catchUp((error) => (error === null ? answer() : done(error, null)));
  });
}

/** Queries all of `ids` in parallel. `done` is called when each has answered or timed out. */
export function fetchHashes(
  network: Network,
  ids: readonly bigint[],
  revision: number,
  options: { readonly catchUp: boolean; readonly timeoutMs: number },
  done: (answers: ReadonlyMap<bigint, HashAnswer>) => void,
): void {
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeBigInt64BE(BigInt(revision), 0);
  request.writeUInt8(options.catchUp ? 1 : 0, 8);
  const answers = new Map<bigint, HashAnswer>();
  if (ids.length === 0) done(answers);
  for (const id of ids) {
    network.call(id, METHOD, request, options.timeoutMs, (error, response) => {
      answers.set(id, error === null && response !== null ? decode(response) : 'unanswered');
      if (answers.size === ids.length) done(answers);
    });
  }
}

/** Hashes the local store. */
export function hashAt(store: Store, revision: number, done: (answer: HashAnswer) => void): void {
  store.hashKv(revision, (error, result) => {
    if (error instanceof CompactedError) done('compacted');
    else if (error instanceof FutureRevisionError) done('future');
    else if (result === null) done('unanswered');
    else {
      // Not the store's revision, which has moved on while a large store was hashed.
      done({ hash: result.hash, revision: result.hashRevision, compactRevision: result.compactRevision });
    }
  });
}

function encode(answer: Exclude<HashAnswer, 'unanswered'>): Uint8Array {
  if (answer === 'compacted') return Uint8Array.of(COMPACTED);
  if (answer === 'future') return Uint8Array.of(FUTURE);
  const bytes = Buffer.alloc(RESPONSE_BYTES);
  bytes.writeUInt8(ANSWERED, 0);
  bytes.writeBigInt64BE(BigInt(answer.revision), 1);
  bytes.writeBigInt64BE(BigInt(answer.compactRevision), 9);
  bytes.writeUInt32BE(answer.hash >>> 0, 17);
  return bytes;
}

function decode(bytes: Uint8Array): HashAnswer {
  if (bytes[0] === COMPACTED) return 'compacted';
  if (bytes[0] === FUTURE) return 'future';
  if (bytes.length !== RESPONSE_BYTES || bytes[0] !== ANSWERED) return 'unanswered';
  const view = new DataView(bytes.buffer, bytes.byteOffset, RESPONSE_BYTES);
  const [revision, compactRevision] = [Number(view.getBigInt64(1)), Number(view.getBigInt64(9))];
  return { hash: view.getUint32(17), revision, compactRevision };
}
