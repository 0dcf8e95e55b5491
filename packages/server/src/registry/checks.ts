/** Schedules the leader's health checks and keeps their latest results. */
import { checkTarget, type HealthRecord } from '@quorate/client/internal';
import type { HealthCheck, Instance } from '@quorate/client/recipes';
import type { Env, Timer } from '../env.ts';

/** Never rejects. @returns why the check failed, or null if it passed */
export type Probe = (
  address: string,
  port: number,
  check: HealthCheck,
  signal: AbortSignal,
) => Promise<string | null>;

type Verdict = Pick<HealthRecord, 'status' | 'reason'>;

interface ScheduledCheck {
  /** Its latest registration. */
  instance: Instance;
  readonly check: HealthCheck;
  readonly aborter: AbortController;
  timer: Timer | null;
  failures: number;
  result: Verdict | null;
}

interface Lane {
  /** In the order in which they became due. */
  readonly due: Set<ScheduledCheck>;
  running: number;
}

/** Bounds the sockets that registrations can make a member open. */
export const MAX_CONCURRENT_PROBES = 256;

const keyOf = ({ name, id }: Instance) => `${name}/${id}`;

/** A check goes on while its instance stays listed. Otherwise frequent registrations would hide failures. */
function covers({ instance: checked }: ScheduledCheck, instance: Instance): boolean {
  if (checked.revision === instance.revision) return true;
  return instance.status === 'passing' && checkTarget(checked) === checkTarget(instance);
}

export class Checks {
  readonly #env: Env;
  readonly #probe: Probe;
  readonly #onChange: () => void;
  readonly #checks = new Map<string, ScheduledCheck>();
  /** Instances that hang stay registered. Once they count as failing, the others get half of the probes. */
  readonly #failing: Lane = { due: new Set(), running: 0 };
  readonly #others: Lane = { due: new Set(), running: 0 };

  constructor(env: Env, probe: Probe, onChange: () => void) {
    this.#env = env;
    this.#probe = probe;
    this.#onChange = onChange;
  }

  /** Runs the checks of exactly these instances from now on. */
  assign(instances: readonly Instance[]): void {
    const wanted = new Map(instances.map((instance) => [keyOf(instance), instance]));
    for (const [key, scheduled] of this.#checks) {
      const instance = wanted.get(key);
      if (instance !== undefined && covers(scheduled, instance)) {
        // The status stays, since it decides the lane until there is a verdict.
        scheduled.instance = { ...scheduled.instance, revision: instance.revision };
        continue;
      }
      scheduled.timer?.cancel();
      scheduled.aborter.abort();
      this.#laneOf(scheduled).due.delete(scheduled);
      this.#checks.delete(key);
    }
    for (const [key, instance] of wanted) {
      const { check } = instance;
      if (check === undefined || this.#checks.has(key)) continue;
      // Only an instance that is passing has failures to spare.
      const failures = instance.status === 'passing' ? 0 : check.failures;
      const scheduled = {
        instance,
        check,
        aborter: new AbortController(),
        timer: null,
        failures,
        result: null,
      };
      this.#checks.set(key, scheduled);
      this.#laneOf(scheduled).due.add(scheduled);
    }
    this.#startDue();
  }

  /** Null until this member has a verdict of its own. */
  resultOf(instance: Instance): Verdict | null {
    const scheduled = this.#checks.get(keyOf(instance));
    return scheduled !== undefined && covers(scheduled, instance) ? scheduled.result : null;
  }

  #laneOf({ result, instance }: ScheduledCheck): Lane {
    return (result ?? instance).status === 'failing' ? this.#failing : this.#others;
  }

  #startDue(): void {
    const [failing, others] = [this.#failing, this.#others];
    while (failing.running + others.running < MAX_CONCURRENT_PROBES) {
      const isFailingNext =
        others.due.size === 0 || (failing.due.size > 0 && failing.running < others.running);
      const lane = isFailingNext ? failing : others;
      const [scheduled] = lane.due;
      if (scheduled === undefined) return;
      lane.due.delete(scheduled);
      lane.running++;
      const { instance, check, aborter } = scheduled;
      void this.#probe(instance.address, check.port ?? instance.port, check, aborter.signal).then(
        (failure) => {
          lane.running--;
          if (!aborter.signal.aborted) this.#record(scheduled, failure);
          this.#startDue();
        },
      );
    }
  }

  #record(scheduled: ScheduledCheck, failure: string | null): void {
    const { check } = scheduled;
    scheduled.timer = this.#env.setTimer(check.intervalMs, () => {
      this.#laneOf(scheduled).due.add(scheduled);
      this.#startDue();
    });
    scheduled.failures = failure === null ? 0 : scheduled.failures + 1;
    if (failure !== null && scheduled.failures < check.failures) return;
    const status = failure === null ? 'passing' : 'failing';
    if (status === scheduled.result?.status) return;
    scheduled.result = { status, reason: failure ?? '' };
    this.#onChange();
  }
}
