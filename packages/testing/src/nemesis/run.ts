/**
 * One nemesis run: starts a cluster under load, injects faults in sequence, quiesces and runs all checkers.
 *
 * The seed selects a subset of the faults (swarm testing, since faults can mask each other), their order and
 * timing, the workload and the snapshot count. With real processes, a seed reproduces only this plan and not
 * the exact execution.
 *
 * `shortfalls` lists the missed coverage minimums, so that a run cannot pass vacuously.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { History } from '../checkers/history.ts';
import type { Violation } from '../checkers/watch.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ServerKind } from '../process/server-process.ts';
import { Random } from '../sim/random.ts';
import type { Fault } from './fault.ts';
import { FAULTS } from './faults.ts';
import type { WorkerKind } from './workload.ts';
import { inWorld } from './world.ts';

export interface NemesisOptions {
  readonly kind: ServerKind;
  readonly size: number;
  /** How many faults are injected. Each kind in the plan comes once before any comes again. */
  readonly faultCount: number;
  readonly seed: string;
  /** Restricts the run to these faults. By default the seed selects them. */
  readonly faults?: readonly string[];
  readonly flags?: readonly string[];
  readonly log?: (line: string) => void;
  /**
   * Whether watchers request progress and rely on it. On by default, unless the server has a known progress
   * bug.
   */
  readonly askProgress?: boolean;
  /** Keeps the folder and history even if the run passes. */
  readonly keep?: boolean;
}

export interface NemesisReport {
  readonly options: NemesisOptions;
  readonly plan: readonly string[];
  readonly ok: number;
  readonly failed: number;
  readonly unknown: number;
  readonly kills: number;
  readonly leaderChanges: number;
  readonly revisions: number;
  readonly resumes: number;
  /** Per fault: how often it was injected and how often it had an effect. */
  readonly faults: Readonly<Record<string, { tried: number; fired: number }>>;
  readonly violations: readonly Violation[];
  readonly shortfalls: readonly string[];
  /** Where the history is; null: it was not kept. */
  readonly kept: string | null;
}

const LOAD: readonly WorkerKind[] = ['register', 'bank', 'bank', 'set', 'lock', 'lock', 'lease', 'lease'];

export async function runNemesis(options: NemesisOptions): Promise<NemesisReport> {
  const { kind, size, seed, log = () => {} } = options;
  const plan = drawPlan(options);
  const names = plan.steps.map(({ fault }) => fault.name);
  log(`${kind} x${size}, seed ${seed}, snapshot count ${plan.snapshotCount}, faults: ${names.join(' ')}`);
  const tally: Record<string, { tried: number; fired: number }> = {};
  const flags = [`--snapshot-count=${plan.snapshotCount}`, ...(options.flags ?? [])];
  const verdict = await inWorld({ ...options, flags, load: LOAD }, async (world) => {
    const { cluster, recorder } = world;
    await sleep(1000);
    for (const { fault, restMs } of plan.steps) {
      const fromNs = recorder.nowNs();
      const { fired, detail } = await fault.inject(world);
      recorder.fault(fault.name, `${fired ? '' : 'did not strike: '}${detail}`);
      const counted = tally[fault.name] ?? { tried: 0, fired: 0 };
      tally[fault.name] = { tried: counted.tried + 1, fired: counted.fired + Number(fired) };
      const serves = await cluster.healAll().then(
        () => null,
        (error: Error) => error.message,
      );
      world.disturb(fromNs);
      const tookMs = Math.round((recorder.nowNs() - fromNs) / 1e6);
      log(`  ${fault.name} ${fired ? '' : '(did not strike) '}${detail}, serving after ${tookMs} ms`);
      if (serves !== null) {
        world.violations.push({ rule: 'unserved', detail: `after ${fault.name} (${detail}): ${serves}` });
        break;
      }
      await sleep(restMs);
    }
  });
  const { history, revision, ...seen } = verdict;
  const report = {
    options,
    plan: names,
    ...countCalls(history),
    ...seen,
    revisions: revision,
    faults: tally,
  };
  return { ...report, shortfalls: shortfallsOf(report) };
}

interface Plan {
  readonly steps: readonly { readonly fault: Fault; readonly restMs: number }[];
  readonly snapshotCount: number;
}

/** The plan has a generator of its own, because the workload draws as often as the machine's speed allows. */
function drawPlan(options: NemesisOptions): Plan {
  const random = new Random(options.seed, 'plan');
  const snapshotCount = random.pick([50, 100, 1000]);
  const kinds = drawFaults(options, random);
  const faults: Fault[] = [];
  while (faults.length < options.faultCount) faults.push(...random.shuffle([...kinds]));
  const steps = faults
    .slice(0, options.faultCount)
    .map((fault) => ({ fault, restMs: random.between(300, 1500) }));
  return { steps, snapshotCount };
}

function drawFaults({ kind, size, faults }: NemesisOptions, random: Random): readonly Fault[] {
  if (faults !== undefined) {
    const named = faults.map((name) => FAULTS.find((fault) => fault.name === name) ?? name);
    const wrong = named.filter((fault) => typeof fault === 'string');
    if (wrong.length > 0) throw new Error(`no such fault: ${wrong.join(' ')}`);
    return named as Fault[];
  }
  const world = { kind, members: { length: size } } as unknown as Cluster;
  const able = FAULTS.filter((fault) => (fault.skipReason?.(world) ?? null) === null);
  const drawn = able.filter(() => random.chance(0.4));
  // A run without a new leader proves little.
  const leaderFaults = able.filter((fault) => /leader|all/.test(fault.name));
  return [...new Set([random.pick(leaderFaults), random.pick(able), ...drawn])];
}

function countCalls({ calls }: History): { ok: number; failed: number; unknown: number } {
  const count = (kind: string) => calls.filter((call) => call.outcome.kind === kind).length;
  return { ok: count('ok'), failed: count('failed'), unknown: count('unknown') };
}

export function struckIn(faults: NemesisReport['faults']): number {
  return Object.values(faults).reduce((sum, { fired }) => sum + fired, 0);
}

/** The coverage minimums that the run missed. */
function shortfallsOf(
  report: Pick<NemesisReport, 'ok' | 'kills' | 'leaderChanges' | 'revisions' | 'faults' | 'plan'>,
): string[] {
  const faultCount = report.plan.length;
  const shortfalls: string[] = [];
  const atLeast = (what: string, count: number, least: number) => {
    if (count < least) shortfalls.push(`${what}: ${count}, expected at least ${least}`);
  };
  // An idle machine completes a hundred times as many calls.
  atLeast('answered calls', report.ok, faultCount * 20);
  atLeast('revisions', report.revisions, faultCount * 4);
  const tried = Object.entries(report.faults);
  atLeast('faults that struck', struckIn(report.faults), Math.ceil(faultCount / 2));
  const deposing = tried.filter(([name]) =>
    /^(kill-leader|kill-all|pause-leader-(3|10)x|partition-leader|move-leader)$/.test(name),
  );
  atLeast('leader changes', report.leaderChanges, deposing.some(([, { fired }]) => fired > 0) ? 1 : 0);
  for (const [name, { tried: times, fired }] of tried)
    if (times >= 2 && fired === 0) shortfalls.push(`${name} never struck in ${times} attempts`);
  return shortfalls;
}
