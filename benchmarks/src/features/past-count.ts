/** Times the count of a range at a past revision, after different kinds of later changes. */
import { deepEqual } from 'node:assert/strict';
import { type Client, connect, op, prefix } from '@quorate/client';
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
      contenders.push({ client, revision });
    }
    for (const [since, change] of Object.entries(CHANGES)) {
      for (const { client } of contenders) await change(client, keys);
      const counts = new Set<number>();
      const [ours, theirs = Number.NaN] = (await inTurns(
        contenders,
        COUNTS * course.repeats,
        ({ client, revision }) =>
          timeMs(async () => {
            counts.add((await client.kv.range(prefix('/registry/'), { revision, countOnly: true })).count);
          }),
      )) as [number, number?];
      deepEqual([...counts], [keys]);
      rows.push([`since then ${since}`, keys, ours, theirs, ratio(theirs / ours)]);
    }
  }
  return table([PAST_COUNT_CASE, 'keys', 'Quorate, ms', 'etcd, ms', 'speed'], rows);
}
