/** What `follow` and `cutover` both do first: connect, check that the two belong together, and tidy up. */
import { MoveState_Phase as Phase } from '@quorate/proto';
import type { CommandLine } from '../command.ts';
import { otherClusterOptions } from '../commands/other-cluster.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import { Copy, type CopyStatus } from './copy.ts';
import { compareHashes, failure, type Sides } from './follower.ts';
import { Source } from './source.ts';

export async function connectSides(context: Context, { flags }: CommandLine): Promise<Sides> {
  const from = flags.list('from');
  if (from.length === 0) throw badArgs("--from is required: the endpoints of etcd's members");
  const copy = new Copy(context, await context.connectOptions(await context.endpoints()));
  const options = await otherClusterOptions(context.io, from, flags, 'from', 'Password at etcd: ');
  return { copy, source: new Source(await context.connect(options, { login: false })) };
}

/** @throws CommandError if the cluster was not made for a move */
export async function statusOf({ copy }: Sides): Promise<CopyStatus> {
  const status = await copy.status();
  if (status.phase !== Phase.NONE) return status;
  throw failure('this cluster follows no etcd: make its members with `snapshot restore --follow`');
}

/**
 * For a copy in the phase FOLLOWING. The first call ties it to this etcd.
 * @returns its status afterwards
 */
export async function attach(
  sides: Sides,
  status: CopyStatus,
  skipHashCheck: boolean,
  signal: AbortSignal,
): Promise<CopyStatus> {
  const { source, copy } = sides;
  const { clusterId, revision } = await source.read();
  if (status.source !== 0n && status.source !== clusterId)
    throw failure(`the copy follows cluster ${status.source.toString(16)}, not ${clusterId.toString(16)}`);
  await liftOldFence(sides, status);
  if (revision < status.revision)
    throw failure(
      `the copy is not of this etcd: it has revision ${status.revision}, and etcd only ${revision}`,
    );
  if (status.source !== 0n) return status;
  const { version } = await source.client.maintenance.status();
  if (/^3\.[0-4]\./.test(version))
    throw failure(`etcd ${version} does not tell when its users change: a live move needs 3.5 or later`);
  if (!skipHashCheck) await compareHashes(sides, 0n, null, signal);
  return copy.step({ transition: { phase: Phase.FOLLOWING, source: clusterId } });
}

/** For a copy in the phase FOLLOWING, whose latest cutover has therefore been given up. */
export async function liftOldFence({ source }: Sides, { fence }: CopyStatus): Promise<void> {
  if (fence === 0n) return;
  const alarms = await source.client.maintenance.alarms();
  if (alarms.some(({ memberId }) => memberId === fence)) await source.lift(fence);
}

/**
 * Ends a cutover whose process is gone. It is finished if only the opening was left, and otherwise given up.
 * `attach` then lifts its fence.
 */
export async function settle({ source, copy }: Sides, { phase, fence }: CopyStatus): Promise<CopyStatus> {
  const opens = phase === Phase.SEALED && !(await source.isServing());
  return copy.step({ fence, transition: { phase: opens ? Phase.OPEN : Phase.FOLLOWING } });
}
