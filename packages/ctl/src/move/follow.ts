/**
 * migrate follow: keeps a copy in step with etcd until it is open. While a cutover is under way, that one
 * copies, and this command only stands by to end it if its process dies.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClientError } from '@quorate/client/core';
import { hasCode } from '@quorate/client/tools';
import { MoveState_Phase as Phase } from '@quorate/proto';
import type { Run } from '../command.ts';
import { loadOfflineApi } from '../commands/offline.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';
import { AuthWatch } from './auth-watch.ts';
import type { CopyStatus } from './copy.ts';
import { Follower, failure, type Sides } from './follower.ts';
import { attach, connectSides, liftOldFence, settle, statusOf } from './sides.ts';

const POLL_MS = 500;
const REPORT_MS = 5_000;
/** A problem that lasts is told again after this long. */
const REPEAT_MS = 60_000;
/** Comparing very many leases takes at most this share of the time. */
const SYNC_SHARE = 0.1;
/** A cutover without a heartbeat for this long counts as dead. */
const SILENT_MS = 10_000;
/** These will not pass by waiting. */
const LASTING = new Set(['INVALID_ARGUMENT', 'PERMISSION_DENIED', 'UNIMPLEMENTED']);

export const follow: Run = async (context, line) => {
  if (line.args.length > 0) throw badArgs('migrate follow takes no arguments');
  // It is needed when a user changes, which may be hours later.
  await loadOfflineApi();
  const sides = await connectSides(context, line);
  using interrupt = interruption(context);
  const { signal } = interrupt;
  let last = { problem: '', toldMs: 0 };
  while (!signal.aborted) {
    try {
      const status = await statusOf(sides);
      if (status.phase === Phase.OPEN) {
        context.io.stdout('The cutover is done, so there is nothing more to follow.\n');
        break;
      }
      if (status.phase !== Phase.FOLLOWING) await standBy(context, sides, status, signal);
      else {
        const attached = await attach(sides, status, line.flags.bool('skip-hash-check'), signal);
        await keepInStep(context, sides, attached, signal);
      }
    } catch (error) {
      if (signal.aborted) break;
      const problem = callErrorText(error);
      if (error instanceof CommandError || (error instanceof ClientError && LASTING.has(error.status)))
        throw error instanceof CommandError ? error : failure(problem);
      const isNews = problem !== last.problem || performance.now() - last.toldMs >= REPEAT_MS;
      if (isNews && !hasCode(error, 'MOVE_OUT_OF_STEP')) {
        context.io.stderr(`Trying again: ${problem}\n`);
        last = { problem, toldMs: performance.now() };
      }
      await sleep(POLL_MS);
    }
  }
};

/** Returns when a cutover begins. */
async function keepInStep(
  { io }: Context,
  sides: Sides,
  start: CopyStatus,
  signal: AbortSignal,
): Promise<void> {
  using follower = new Follower(sides, start.revision, 0n, signal);
  let reportedMs = Number.NEGATIVE_INFINITY;
  for (;;) {
    const startMs = performance.now();
    const status = await sides.copy.status();
    if (status.phase !== Phase.FOLLOWING) return;
    await liftOldFence(sides, status);
    await follower.sync();
    const tookMs = performance.now() - startMs;
    if (startMs - reportedMs >= REPORT_MS) {
      reportedMs = startMs;
      io.stdout(await describeLag(sides, follower));
    }
    const pauseMs = Math.min(REPORT_MS, Math.max(POLL_MS, tookMs / SYNC_SHARE));
    await sleep(pauseMs, undefined, { signal: follower.signal }).catch(() => {});
    follower.signal.throwIfAborted();
  }
}

/** The lag in time is how long etcd's present revision takes to arrive. */
async function describeLag({ source }: Sides, follower: Follower): Promise<string> {
  const { revision } = await source.read();
  const startMs = performance.now();
  const behind = Math.max(0, revision - follower.revision);
  await follower
    .reach(revision, AbortSignal.timeout(REPORT_MS))
    .catch(() => follower.signal.throwIfAborted());
  const time = follower.revision < revision ? `over ${REPORT_MS}` : Math.round(performance.now() - startMs);
  return `etcd is at revision ${revision}; revisions behind: ${behind}, lag: ${time} ms\n`;
}

/** Returns when the cutover has ended, by itself or by this function. */
async function standBy(
  context: Context,
  sides: Sides,
  first: CopyStatus,
  signal: AbortSignal,
): Promise<void> {
  let status = first;
  let heardMs = performance.now();
  using cleanup = new DisposableStack();
  let watch: AuthWatch | undefined;
  while (performance.now() - heardMs < SILENT_MS) {
    // The command that stops etcd may outlive its cutover.
    if (status.phase === Phase.SEALED) watch ??= cleanup.use(new AuthWatch(sides.source, status));
    await sleep(POLL_MS, undefined, { signal });
    const { serial } = status;
    status = await statusOf(sides);
    if (status.phase === Phase.FOLLOWING || status.phase === Phase.OPEN) return;
    if (status.serial !== serial) heardMs = performance.now();
  }
  const { phase } = await settle(sides, status, watch);
  context.io.stderr(`A cutover stopped halfway, and was ${phase === Phase.OPEN ? 'finished' : 'undone'}.\n`);
}
