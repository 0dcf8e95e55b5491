/**
 * Scripted scenarios for the rows of `tests/faults.md`. Each runs on a fresh cluster under load (`world.ts`),
 * and all checkers run at the end, so a script only injects its fault and checks what is specific to it.
 *
 * To add one, put a row in the matching file under `cases/`, using the helpers in `cases/script.ts`.
 */
import type { ServerKind } from '../process/server-process.ts';
import { CATCH_UP } from './cases/catch-up.ts';
import { CRASHES } from './cases/crashes.ts';
import { DISKS, unmountDisks } from './cases/disks.ts';
import { LEASES } from './cases/leases.ts';
import { LINKS } from './cases/links.ts';
import { MEMBERSHIP } from './cases/membership.ts';
import { PARTITIONS } from './cases/partitions.ts';
import { POWER, removeVolatileDisks } from './cases/power.ts';
import { type Case, until } from './cases/script.ts';
import { removeClocks, TIME } from './cases/time.ts';
import type { WorkerKind } from './workload.ts';
import { inWorld, type Verdict, type World } from './world.ts';

export const CASES: readonly Case[] = [
  ...CRASHES,
  ...DISKS,
  ...POWER,
  ...PARTITIONS,
  ...LINKS,
  ...TIME,
  ...MEMBERSHIP,
  ...CATCH_UP,
  ...LEASES,
].sort((a, b) => a.number - b.number);

/** Releases the resources that the cases share. */
export async function cleanUp(): Promise<void> {
  removeClocks();
  unmountDisks();
  await removeVolatileDisks();
}

const LOAD: readonly WorkerKind[] = ['register', 'bank', 'set'];

/** Why the case must be skipped here, or null if it can run. */
export function caseSkipReason({ only, skipReason }: Case, kind: ServerKind): string | null {
  return only === undefined || only === kind ? (skipReason?.() ?? null) : `of ${only} alone`;
}

/** The workload must complete this many calls before the script starts, and as many again afterwards. */
const MIN_CALLS = 100;

/**
 * Runs the case on a fresh cluster.
 * @throws CaseFailure if an assertion fails or the workload made no progress
 */
export function caseVerdict(
  { number, options = {}, script }: Case,
  kind: ServerKind,
  seed: string,
): Promise<Verdict> {
  return inWorld({ kind, size: 3, seed: `${seed}/${number}`, load: LOAD, ...options }, async (world) => {
    // A fault on an idle cluster proves little.
    await until('the load has begun', 90_000, () => workloadSuccesses(world) > MIN_CALLS);
    const before = workloadSuccesses(world);
    await script(world);
    await until('the load has gone on', 60_000, () => workloadSuccesses(world) - before > MIN_CALLS);
  });
}

/** Counts the workload's successful calls, without those of scripts and operators. */
function workloadSuccesses({ recorder }: World): number {
  return recorder.calls.filter(
    ({ client, outcome }) => outcome.kind === 'ok' && !/^(script|operator)/.test(client),
  ).length;
}

/** Runs the case and returns a one-line result: `ok, ...`, `skipped: ...`, or the failure. */
export async function runCase(row: Case, kind: ServerKind, seed: string): Promise<string> {
  const reason = caseSkipReason(row, kind);
  if (reason !== null) return `skipped: ${reason}`;
  try {
    const { history, violations, leaderChanges } = await caseVerdict(row, kind, seed);
    if (violations.length > 0)
      return violations
        .map(({ rule, detail }) => `${rule}: ${detail}`)
        .join('; ')
        .slice(0, 2000);
    return `ok, ${history.calls.length} calls, ${leaderChanges} leader changes`;
  } catch (error) {
    return (error as Error).message.slice(0, 2000);
  }
}
