/** Times the count of a range at a past revision, after different kinds of later changes. */
import { equal } from 'node:assert/strict';
import { between, type Client, connect, op, prefix } from '@quorate/client';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { type Course, inTurns, podKey, putPod, ratio, sizesOf, table, timeMs, writeAll } from './support.ts';

export const PAST_COUNT_CASE = 'the count of a range at a past revision';

const USUAL_KEYS = 10_000;
const COUNTS = 3;

/** Each adds to the changes before it. */
const CHANGES: Record<string, (client: Client, keys: number) => Promise<void>> = {
  'all were updated': (client, keys) => writeAll(client, keys, putPod),
  'a tenth was deleted': (client, keys) => writeAll(client, keys / 10, (i) => op.delete(podKey(i))),
  'all were deleted': (client, keys) => writeAll(client, keys, (i) => op.delete(podKey(i))),
  'all were created again': (client, keys) => writeAll(client, keys, putPod),
};

export async function comparePastCounts(course: Course): Promise<string> {
  const rows = [];
  for (const keys of sizesOf(USUAL_KEYS, course)) {
    await using stack = new AsyncDisposableStack();
    const servers: ServerProcess[] = [];
    for (const start of findEtcd() === null ? [startQuorate] : [startQuorate, startEtcd])
      servers.push(stack.adopt(await start(), (server) => server.stop()));
    const contenders = [];
    for (const { endpoint } of servers) {
      const client = stack.use(connect({ endpoints: endpoint, callTimeoutMs: 60_000 }));
      await writeAll(client, keys, putPod);
      const { revision } = (await client.kv.range('any')).header;
      contenders.push({ client, revision, range: prefix('/registry/'), turns: 0 });
    }
    for (const [since, change] of Object.entries(CHANGES)) {
      for (const { client } of contenders) await change(client, keys);
      for (const kind of ['a new range', 'the same range again, a revision earlier']) {
        // The servers must agree on each count.
        const counts = new Map<number, number>();
        const [ours, theirs = Number.NaN] = (await inTurns(contenders, COUNTS * course.repeats, (contender) =>
          timeMs(async () => {
            const turn = ++contender.turns;
            if (kind === 'a new range') contender.range = between('/registry/', `/registry0${turn}`);
            const revision = contender.revision - (kind === 'a new range' ? 0 : 1 + (turn % COUNTS));
            const options = { revision: Math.max(1, revision), countOnly: true };
            const { count } = await contender.client.kv.range(contender.range, options);
            equal(count, counts.getOrInsert(turn, count));
          }),
        )) as [number, number?];
        rows.push([`since then ${since}`, kind, keys, ours, theirs, ratio(theirs / ours)]);
      }
    }
  }
  return table([PAST_COUNT_CASE, 'asked for', 'keys', 'Quorate, ms', 'etcd, ms', 'speed'], rows);
}
