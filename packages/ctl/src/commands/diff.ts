/** diff: what changed in a key or a range between two revisions. */
import type { KeyValue } from '@quorate/proto';
import { revisionAt, timeFlag } from '../args/at-time.ts';
import type { Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { displayChange, displayLine } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { keyRange } from './kv-requests.ts';
import { currentRevision, rangeKeys } from './range-pages.ts';

export const diff: Run = async (context, { args, flags }) => {
  if (args.length === 0 || args.length > 2) throw badArgs('diff takes a key and an optional range_end');
  const [fromTime, toTime] = [timeFlag(flags, 'at', 'from'), timeFlag(flags, 'to-time', 'to')];
  if (fromTime === null && flags.int('from') < 1n)
    throw badArgs('diff needs --from or --at, the revision or the time to compare with');
  if (flags.has('to') && flags.int('to') < 1n) throw badArgs('--to must be at least 1');
  const range = keyRange(args, flags);
  await using listing = new Listing(context);
  const client = await context.client();
  const from = fromTime === null ? flags.int('from') : await revisionAt(client, fromTime);
  const given = toTime === null ? flags.int('to') : await revisionAt(client, toTime);
  const to = given > 0n ? given : await currentRevision(client, range.key);
  const keysAt = (revision: bigint): AsyncIterator<KeyValue, void> =>
    rangeKeys(client, { ...range, revision });
  for await (const [before, after] of byKey(keysAt(from), keysAt(to)))
    await listChange(listing, (before ?? after)!.key, before?.value ?? null, after?.value ?? null);
};

/** Adds nothing if the values are equal. Null stands for a missing key. */
export async function listChange(
  listing: Listing,
  key: Uint8Array,
  before: Uint8Array | null,
  after: Uint8Array | null,
): Promise<void> {
  if (before !== null && after !== null && Buffer.compare(before, after) === 0) return;
  const change = before === null ? 'added' : after === null ? 'deleted' : 'changed';
  await listing.add(
    { change, key, ...(before !== null && { before }), ...(after !== null && { after }) },
    (paint) => `${paint('bold', `${change} ${displayLine(key)}`)}\n${displayChange(before, after, paint)}`,
  );
}

/** Pairs the records of two sequences that are in key order. */
export async function* byKey(
  left: AsyncIterator<KeyValue, void>,
  right: AsyncIterator<KeyValue, void>,
): AsyncGenerator<[KeyValue | null, KeyValue | null], void, void> {
  const next = async (keys: AsyncIterator<KeyValue, void>): Promise<KeyValue | null> =>
    (await keys.next()).value ?? null;
  let [a, b] = [await next(left), await next(right)];
  while (a !== null || b !== null) {
    const order = a === null ? 1 : b === null ? -1 : Buffer.compare(a.key, b.key);
    yield [order <= 0 ? a : null, order >= 0 ? b : null];
    if (order <= 0) a = await next(left);
    if (order >= 0) b = await next(right);
  }
}
