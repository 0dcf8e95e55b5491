/** backup restore-keys: puts a prefix of the running cluster back to a point of a backup, by new writes. */
import { type Client, compare, prefix } from '@quorate/client/core';
import { hasCode, inBatches, type KeyWrite, toOp } from '@quorate/client/tools';
import type { PastKeys } from '@quorate/offline';
import { type KeyValue, limits, QuorateStatusMethod } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { isConfirmed } from '../io/stdin.ts';
import { countOf, displayLine } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { hex } from '../text/go-values.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { pointOf, sourceOf } from './backup.ts';
import { byKey, listChange } from './diff.ts';
import { filling } from './offline.ts';
import { currentRevision, rangeKeys } from './range-pages.ts';

/** Null stands for a missing key. One of the two is there. */
interface Difference {
  readonly key: Uint8Array;
  readonly now: KeyValue | null;
  readonly past: KeyValue | null;
}

export const restoreKeys: Run = async (context, line) => {
  const { args, flags } = line;
  if (args.length !== 1) throw badArgs("backup restore-keys takes one prefix; '' stands for all keys");
  if (!flags.has('from')) throw badArgs('--from must name the backup: a directory or s3://BUCKET/PREFIX');
  const target = pointOf(line);
  if (target.kind === 'latest') throw badArgs('give --to-time or --to-revision');
  const { key, end } = prefix(encodeRaw(args[0]!));
  const client = await context.client();
  // A wrong address fails here, before the long work.
  await currentRevision(client, key);
  const warn = (message: string): void => context.io.stderr(`Warning: ${message}\n`);
  const source = sourceOf(context, { ...line, args: [flags.string('from')] });
  await filling(context, 'Reading the backup', (tools, onProgress, endProgress) =>
    tools.withPastKeys({ ...source, target, warn, onProgress }, async (past) => {
      endProgress();
      // The preview and the writes start from the same revision, so that nothing unseen is changed.
      const revision = await currentRevision(client, key);
      const changes = (): AsyncGenerator<Difference> =>
        differences(rangeKeys(client, { key, rangeEnd: end, revision }), past.keys(key, end));
      const count = await preview(context, changes());
      const point = `revision ${past.revision} of ${new Date(past.timeMs).toISOString()}`;
      const { isOwn, description } = await originOf(client, past, key, end);
      context.io.stderr(
        `${countOf(count, 'key')} to put back to ${point}.\nThe backup is of ${description}.\n`,
      );
      if (count === 0 || flags.bool('dry-run')) return;
      if (!isOwn && !flags.bool('other-cluster')) {
        const advice = 'check --from and --endpoints, or give --other-cluster to take its keys all the same';
        throw new CommandError(
          ExitCode.ERROR,
          `nothing was written, because the backup is not of this cluster; ${advice}`,
        );
      }
      if (!flags.bool('yes')) await confirm(context);
      await write(client, changes());
      context.io.stderr(`Restored ${countOf(count, 'key')}.\n`);
    }),
  );
};

/** Whether the backup is of the running cluster's past, and the words for where it is from. */
async function originOf(
  client: Client,
  past: PastKeys,
  key: Uint8Array,
  end: Uint8Array,
): Promise<{ isOwn: boolean; description: string }> {
  const { header, ancestors } = await client.call(QuorateStatusMethod, {}, 'read');
  const [own, source] = [hex(header!.clusterId), hex(past.sourceClusterId)];
  if (ancestors.split(',').includes(source))
    return { isOwn: true, description: `cluster ${source}, from which this cluster (${own}) was restored` };
  if (source !== own) return { isOwn: false, description: `another cluster: ${source}, and not ${own}` };
  return (await contradicts(client, past, key, end))
    ? { isOwn: false, description: `another cluster with the same id, ${own}: its history differs` }
    : { isOwn: true, description: `this cluster, ${own}` };
}

/** Clusters that were started with the same flags have the same id, so their history must tell them apart. */
async function contradicts(
  client: Client,
  past: PastKeys,
  key: Uint8Array,
  end: Uint8Array,
): Promise<boolean> {
  const own = rangeKeys(client, { key, rangeEnd: end, revision: BigInt(past.revision) });
  try {
    return !(await differences(own, past.keys(key, end)).next()).done;
  } catch (error) {
    if (hasCode(error, 'FUTURE_REVISION')) return true;
    if (!hasCode(error, 'COMPACTED')) throw error;
  }
  // After a compaction, the keys that have not changed since are all that is left of that revision.
  for await (const { now } of differences(rangeKeys(client, { key, rangeEnd: end }), past.keys(key, end)))
    if (now !== null && now.modRevision <= past.revision) return true;
  return false;
}

/** Such a key belongs to a running program, as a lock or a registration does, or was meant to expire. */
const isLeased = ({ now, past }: Difference): boolean => Boolean(now?.lease || past?.lease);

async function* differences(
  present: AsyncIterator<KeyValue, void>,
  earlier: AsyncIterator<KeyValue, void>,
): AsyncGenerator<Difference> {
  for await (const [now, past] of byKey(present, earlier))
    if (now === null || past === null || Buffer.compare(now.value, past.value) !== 0)
      yield { key: (now ?? past)!.key, now, past };
}

/** @returns the number of keys that would be written */
async function preview(context: Context, changes: AsyncIterable<Difference>): Promise<number> {
  let [count, leased] = [0, 0];
  {
    await using listing = new Listing(context);
    for await (const change of changes) {
      if (isLeased(change)) leased++;
      else {
        count++;
        await listChange(listing, change.key, change.now?.value ?? null, change.past?.value ?? null);
      }
    }
  }
  if (leased > 0)
    context.io.stderr(`Left alone because of a lease, now or then: ${countOf(leased, 'key')}.\n`);
  return count;
}

async function confirm({ io }: Context): Promise<void> {
  if (io.terminal?.stderr && (await isConfirmed(io, 'Write these changes?'))) return;
  throw new CommandError(ExitCode.ERROR, 'nothing was written; --yes writes without asking');
}

async function* writesOf(changes: AsyncIterable<Difference>): AsyncGenerator<Difference & KeyWrite> {
  for await (const change of changes)
    if (!isLeased(change)) yield { ...change, value: change.past?.value ?? null };
}

async function write(client: Client, changes: AsyncIterable<Difference>): Promise<void> {
  let written = 0;
  for await (const batch of inBatches(writesOf(changes), limits.maxTxnOps)) {
    const { succeeded } = await client.kv
      .txn()
      .if(...batch.map(({ key, now }) => compare.modRevision(key, '=', now?.modRevision ?? 0n)))
      .do(...batch.map(toOp))
      .commit();
    if (!succeeded) {
      const done = `${countOf(written, 'key')} before ${displayLine(batch[0]!.key)} restored`;
      throw new CommandError(
        ExitCode.ERROR,
        `a key has changed since the preview (${done}); run the command again`,
      );
    }
    written += batch.length;
  }
}
