/**
 * The steps of recipes that must be fast: adding to a counter, and claiming and acknowledging queue items.
 *
 * A procedure reads keys and then decides what to write. A member runs it within one log entry, where it
 * cannot conflict. Against etcd, the client runs the same code and writes only if what it read is unchanged.
 *
 * Members must agree on the effect of an entry. So a released procedure never changes what it writes, and a
 * new one needs a feature level.
 */
import type { Admission, CounterAdd, QueueAck, QueueClaim, QueueDelivery, RunRequest } from '@quorate/proto';
import type { Bytes } from '../base/bytes.ts';

/** Every name in a procedure is what follows the request's `key`. */
export interface ProcedureRead {
  readonly name: string;
  /** The end of a range. Without it, one key is read. */
  readonly end?: string;
  readonly limit?: number;
  readonly wants: 'count' | 'keys' | 'values';
}

export interface ProcedureRecord {
  readonly name: string;
  /** Empty unless values are wanted. */
  readonly text: string;
  /** The same as bytes. */
  readonly value: Uint8Array;
  readonly version: number;
  readonly modRevision: number;
  readonly lease: bigint;
}

export interface ProcedureFound {
  readonly count: number;
  readonly records: readonly ProcedureRecord[];
}

export interface ProcedureResult {
  readonly refusal?: string;
  readonly sum?: number;
  readonly lease?: bigint;
  readonly admission?: Admission;
  readonly deliveries?: readonly QueueDelivery[];
}

export interface ProcedureDecision<Result = ProcedureResult> {
  /** The writes are right as long as these keys have these revisions. A missing key has 0. */
  readonly unchanged: readonly (readonly [name: string, modRevision: number])[];
  /** A null value deletes the key. */
  readonly writes: readonly (readonly [name: string, value: Bytes | null, lease?: bigint])[];
  readonly result: Result;
}

/** Yields lists of reads, which all see one revision. */
export type Reading<Result> = Generator<readonly ProcedureRead[], Result, readonly ProcedureFound[]>;

export type Procedure<Result = ProcedureResult> = Reading<ProcedureDecision<Result>>;

/** An ack deletes three keys of each item, and these must fit in etcd's 128 operations of a transaction. */
export const MAX_QUEUE_BATCH = 40;
const QUEUE_ITEM_ID = /^\d{16}$/;

const ITEMS = 'items/';
const CLAIMS = 'claims/';
const ATTEMPTS = 'attempts/';

/** @returns null if the request names none that this release knows */
export function procedureOf({ add, claim, ack }: Partial<Omit<RunRequest, 'key'>>): Procedure | null {
  if (add !== undefined) return addToCounter(add);
  if (claim !== undefined) return claimItems(claim);
  return ack === undefined ? null : ackItems(ack);
}

/** @returns null if the text is not that of a counter */
export function parseCounter(text: string): number | null {
  return /^-?\d+$/.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : null;
}

function* addToCounter({ delta }: CounterAdd): Procedure {
  const [found] = yield [{ name: '', wants: 'values' }];
  const stored = found!.records[0];
  const count = parseCounter(stored?.text ?? '0');
  if (count === null) return nothing({ refusal: 'does not hold a counter' });
  const sum = Number(BigInt(count) + delta);
  if (!Number.isSafeInteger(sum)) return nothing({ refusal: 'holds only integers of magnitude below 2^53' });
  return { unchanged: [['', stored?.modRevision ?? 0]], writes: [['', String(sum)]], result: { sum } };
}

/**
 * Claims the oldest unclaimed items, after leaving one for each waiter that is ahead in the line. Only
 * clients of an earlier release ask for this and for `ackItems`. `queue/steps/migrate.ts` describes their
 * keys.
 */
function* claimItems({ limit, lease, place }: QueueClaim): Procedure {
  const [cursor, waiters] = yield [
    { name: 'cursor', wants: 'values' },
    { name: 'waiters/', end: place === '' ? 'waiters0' : `waiters/${place}`, wants: 'count' },
  ];
  const ahead = waiters!.count;
  const free = yield* findUnclaimed(cursor!.records[0]?.text ?? '', ahead + Math.min(limit, MAX_QUEUE_BATCH));
  const chosen = free.slice(ahead);
  const ids = chosen.map(({ name }) => name.slice(ITEMS.length));
  if (ids.length === 0) return nothing({});
  if (ids[0]!.startsWith('!')) return nothing({ refusal: 'has a new layout, and needs a newer client' });
  if (!ids.every((id) => QUEUE_ITEM_ID.test(id)))
    return nothing({ refusal: `holds a key under ${ITEMS} that is not a queue item` });
  const last = ids.at(-1)!;
  const [counted] = yield [{ name: ATTEMPTS + ids[0]!, end: `${ATTEMPTS}${last}\0`, wants: 'keys' }];
  const attempts = new Map(counted!.records.map((record) => [record.name.slice(ATTEMPTS.length), record]));
  const unchanged: ProcedureDecision['unchanged'][number][] = [];
  const writes: ProcedureDecision['writes'][number][] = [];
  const deliveries = ids.map((id, at) => {
    const former = attempts.get(id);
    // Every claim writes the item's key under `attempts/`, so that condition also notices a rival's claim.
    unchanged.push([ITEMS + id, chosen[at]!.modRevision], [ATTEMPTS + id, former?.modRevision ?? 0]);
    writes.push([CLAIMS + id, '', lease], [ATTEMPTS + id, '']);
    return { id, attempt: BigInt((former?.version ?? 0) + 1), token: 0n, lease: 0n };
  });
  if (ahead === 0) writes.push(['cursor', last]);
  if (place !== '') writes.push([`waiters/${place}`, null]);
  return { unchanged, writes, result: { deliveries } };
}

/**
 * Removes the items whose deliveries are still going on. A claim is written once, at its token's revision.
 */
function* ackItems(ack: QueueAck): Procedure {
  if (ack.deliveries.length > MAX_QUEUE_BATCH)
    return nothing({ refusal: `acknowledges at most ${MAX_QUEUE_BATCH} items at once` });
  const found = yield ack.deliveries.map(({ id }) => ({ name: CLAIMS + id, wants: 'keys' }));
  const unchanged: ProcedureDecision['unchanged'][number][] = [];
  const writes: ProcedureDecision['writes'][number][] = [];
  const deliveries: QueueDelivery[] = [];
  for (const [at, { id, token }] of ack.deliveries.entries()) {
    const claim = found[at]!.records[0];
    if (claim?.modRevision !== Number(token)) continue;
    unchanged.push([CLAIMS + id, claim.modRevision]);
    writes.push([CLAIMS + id, null], [ITEMS + id, null], [ATTEMPTS + id, null]);
    deliveries.push({ id, attempt: 0n, token, lease: claim.lease });
  }
  return { unchanged, writes, result: { deliveries } };
}

/**
 * Usually all items up to the cursor are claimed, which two counts show. The search then starts behind it,
 * and costs the same however many items are being worked on.
 */
function* findUnclaimed(cursor: string, wanted: number): Reading<ProcedureRecord[]> {
  const behind = QUEUE_ITEM_ID.test(cursor) ? `${cursor}\0` : '\0';
  const [earlyItems, earlyClaims, allClaims] = yield [
    { name: ITEMS, end: ITEMS + behind, wants: 'count' },
    { name: CLAIMS, end: CLAIMS + behind, wants: 'count' },
    { name: CLAIMS, end: 'claims0', wants: 'count' },
  ];
  const [start, passed] = earlyItems!.count === earlyClaims!.count ? [behind, earlyClaims!.count] : ['', 0];
  const [claims, items] = yield [
    { name: CLAIMS + start, end: 'claims0', wants: 'keys' },
    // A limit of 0 would mean none.
    { name: ITEMS + start, end: 'items0', limit: allClaims!.count - passed + wanted + 1, wants: 'keys' },
  ];
  const claimed = new Set(claims!.records.map(({ name }) => name.slice(CLAIMS.length)));
  return items!.records.filter(({ name }) => !claimed.has(name.slice(ITEMS.length))).slice(0, wanted);
}

function nothing(result: ProcedureResult): ProcedureDecision {
  return { unchanged: [], writes: [], result };
}
