/**
 * The claim and the acknowledgement of the first layout of queues, whose keys `queue/migrate.ts` describes.
 * Old logs hold them, and no member proposes them any more.
 */
import type { QueueAck, QueueClaim, QueueDelivery } from '@quorate/proto';
import {
  nothing,
  type Procedure,
  type ProcedureDecision,
  type ProcedureRecord,
  type Reading,
  textOf,
} from './procedure.ts';

/** An ack deletes three keys of each item, and these must fit in etcd's 128 operations of a transaction. */
const MAX_QUEUE_BATCH = 40;
const QUEUE_ITEM_ID = /^\d{16}$/;

const ITEMS = 'items/';
const CLAIMS = 'claims/';
const ATTEMPTS = 'attempts/';

/** Claims the oldest unclaimed items, after leaving one for each waiter that is ahead in the line. */
export function* claimItems({ limit, lease, place }: QueueClaim): Procedure {
  const [cursor, waiters] = yield [
    { name: 'cursor', wants: 'values' },
    { name: 'waiters/', end: place === '' ? 'waiters0' : `waiters/${place}`, wants: 'count' },
  ];
  const ahead = waiters!.count;
  const free = yield* findUnclaimed(
    textOf(cursor!.records[0]) ?? '',
    ahead + Math.min(limit, MAX_QUEUE_BATCH),
  );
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
export function* ackItems(ack: QueueAck): Procedure {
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
