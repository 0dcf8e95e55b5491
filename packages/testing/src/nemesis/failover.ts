/**
 * Measures how long a fault interrupts service and which errors clients see. The servers under comparison
 * alternate on the same machine with the same timing flags, so that background noise affects both.
 *
 * Service counts as restored when a put that began after the fault succeeds. Probers (`prober.ts`) send a put
 * through each member every few milliseconds. A cluster that does not fully recover is reported and replaced.
 *
 * Next: `failover-scenarios.ts` for the faults, `failover-report.ts` for the table.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../cluster/cluster.ts';
import type { ServerKind } from '../process/server-process.ts';
import { SCENARIOS, type Scenario } from './failover-scenarios.ts';
import { Prober } from './prober.ts';

export interface Measurement {
  readonly scenario: string;
  readonly kind: ServerKind;
  /** From the fault to the first answered put; null: not within `LIMIT_MS`. */
  readonly backMs: number | null;
  /** For each reachable member, how long the first put after the fault took to succeed or fail. */
  readonly patientMs: readonly number[];
  /** Counts by error message. */
  readonly errors: Readonly<Record<string, number>>;
  /** Why the cluster did not fully recover after the fault was undone, or null if it did. */
  readonly damage: string | null;
}

export interface FailoverOptions {
  readonly kinds: readonly ServerKind[];
  readonly scenarios?: readonly string[];
  /** Multiplies the number of repetitions of each fault. */
  readonly scale?: number;
  readonly log?: (line: string) => void;
  /** Called after each measurement, so that results survive a later failure. */
  readonly onMeasured: (measurement: Measurement) => void;
}

const LIMIT_MS = 30_000;
const VALUE_BYTES = 64;

/** @returns the reasons for any measurements that could not be made */
export async function measureFailover(options: FailoverOptions): Promise<string[]> {
  const { kinds, log = () => {}, scale = 1 } = options;
  const missing: string[] = [];
  const wanted = SCENARIOS.filter(
    ({ name }) => options.scenarios?.some((part) => name.includes(part)) ?? true,
  );
  for (const scenario of wanted) {
    const clusters = new Map<ServerKind, Cluster>();
    for (let time = 0; time < Math.max(1, Math.round(scenario.times * scale)); time++) {
      for (const kind of kinds) {
        try {
          const flags = kind === 'etcd-3.4' ? ['--pre-vote=true'] : [];
          const cluster = clusters.get(kind) ?? (await Cluster.start({ kind, size: 3, flags }));
          clusters.set(kind, cluster);
          const measured = await once(scenario, cluster);
          options.onMeasured(measured);
          log(inWords(measured));
          if (measured.damage === null) continue;
        } catch (error) {
          missing.push(`${scenario.name}, ${kind}: ${firstLine((error as Error).message)}`);
          log(`not measured: ${missing.at(-1)}`);
        }
        await clusters.get(kind)?.stop({ keepLogs: true });
        clusters.delete(kind);
      }
    }
    for (const cluster of clusters.values()) await cluster.stop({ keepLogs: false });
  }
  return missing;
}

async function once(scenario: Scenario, cluster: Cluster): Promise<Measurement> {
  const probers = cluster.members.map((member) => new Prober(member.endpoint, VALUE_BYTES));
  try {
    await Promise.race([
      Promise.all(probers.map((prober) => prober.untilAnswered(performance.now()))),
      sleep(LIMIT_MS, null, { ref: false }).then(() =>
        Promise.reject(new Error('no service before the fault')),
      ),
    ]);
    await sleep(300);
    const beganMs = performance.now();
    const { reachable, recover } = await scenario.inject(cluster);
    const asked = probers.filter((prober) => reachable.some((member) => member.endpoint === prober.endpoint));
    const back = await Promise.race([
      Promise.any(asked.map((prober) => prober.untilAnswered(beganMs))),
      sleep(LIMIT_MS, null, { ref: false }),
    ]);
    await sleep(1000);
    const errors: Record<string, number> = {};
    for (const prober of asked)
      for (const [error, count] of prober.errorsSince(beganMs)) errors[error] = (errors[error] ?? 0) + count;
    const patientMs = asked.flatMap((prober) => prober.firstSince(beganMs));
    for (const prober of probers) prober.stop();
    return {
      scenario: scenario.name,
      kind: cluster.kind,
      backMs: back === null ? null : back - beganMs,
      patientMs,
      errors,
      damage: await damageAfter(cluster, recover),
    };
  } finally {
    for (const prober of probers) prober.stop();
  }
}

/** Undoes the fault and waits until all members are serving. */
async function damageAfter(cluster: Cluster, recover: () => Promise<void>): Promise<string | null> {
  try {
    await recover();
    await cluster.healAll();
    return null;
  } catch (error) {
    const ended = cluster.members.filter((member) => !member.isRunning);
    return ended.length === 0
      ? firstLine((error as Error).message)
      : ended.map((member) => `did not start again: ${exitReason(member.output())}`).join('; ');
  }
}

/**
 * The line that says why a process ended: the last one, or the one before the stack trace that follows it.
 */
export function exitReason(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const why = lines.findLast((line) =>
    /^panic: | [CF] \| |"level":"(fatal|panic|error)"|\bfatal\b/.test(line),
  );
  const said = why ?? lines.at(-1) ?? 'without a word';
  return said.replace(/^[\d/: .T-]+Z? /, '').slice(0, 300);
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0]!;
}

function inWords({ scenario, kind, backMs, errors, damage }: Measurement): string {
  const back = backMs === null ? 'never back' : `back after ${Math.round(backMs)} ms`;
  return `${scenario}, ${kind}: ${back} ${JSON.stringify(errors)}${damage === null ? '' : `; ${damage}`}`;
}
