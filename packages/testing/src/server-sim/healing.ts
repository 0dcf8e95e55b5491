/**
 * The liveness phase. Faults and clients stop and all members are started. Within `HEALED_MS` every member
 * must accept a write, all must converge, every watch must catch up, the checkers must pass, and every lease
 * must expire.
 */
import { PERFECT_LINK } from '../sim/network.ts';
import { ALARM_OFF, setAlarm } from './alarms.ts';
import { historyOfStores } from './committed-history.ts';
import { judge } from './judge.ts';
import type { Simulation } from './simulation.ts';

const HEALED_MS = 60_000;
/**
 * An unrenewed lease expires within its TTL (at most 6 s) of the last election. The margin allows for slow
 * clocks, and for the lessor to notice and commit the expiry.
 */
const LEASES_END_MS = 9_000;

/** @throws Violation if the cluster does not recover or the history fails a check */
export async function heal(simulation: Simulation): Promise<void> {
  const { env, users, counts, recorder, leases } = simulation;
  const live = (invariant: string, holds: boolean) =>
    simulation.live(invariant, holds, () => describe(simulation));
  simulation.note('heal');
  endFaults(simulation);
  const startMs = env.monotonicMs();
  const left = (): number => startMs + HEALED_MS - env.monotonicMs();
  // Crashed machines restart automatically after their downtime, which is a few seconds.
  await simulation.pass(left(), () => isQuiescent(simulation));
  live('members come back', isQuiescent(simulation));
  for (const { memberId } of simulation.members()[0]!.alarms()) setAlarm(simulation, memberId, ALARM_OFF);
  const probes = simulation.reachable().map((machine, number) => users.probe(machine, number, left()));
  const taken = (): boolean => probes.every(({ ok }) => ok);
  await simulation.pass(left(), taken);
  live('every member takes a write', taken());
  await simulation.pass(left(), () => converged(simulation));
  live('members converge', converged(simulation));
  const wellNs = recorder.nowNs();
  await users.seenByAll(left);
  simulation.count('ms to heal', Math.round(env.monotonicMs() - startMs));
  await judge(simulation, {
    committedHistory: () => historyOfStores(simulation.invariants.revisions.values()),
    pass: (until) => simulation.pass(left(), () => until() && converged(simulation)),
  });
  // Renewals have stopped, so every lease must expire.
  const ended = (): boolean => simulation.members().every(({ lessor }) => lessor.list().length === 0);
  const reigns = counts.reigns ?? 0;
  await simulation.pass(Math.min(left(), LEASES_END_MS), ended);
  // A new leader may count every TTL from its election.
  if (counts.reigns !== reigns) await simulation.pass(Math.min(left(), LEASES_END_MS), ended);
  live('leases end', ended());
  const findViolation = leases.findViolation(wellNs);
  if (findViolation !== null) throw simulation.invariants.broken('leases keep their time', findViolation);
}

function endFaults(simulation: Simulation): void {
  simulation.healed = true;
  simulation.network.quality = PERFECT_LINK;
  simulation.network.heal();
  for (const client of simulation.users.clients) client.stop();
  for (const machine of simulation.list) {
    machine.clientsCut = false;
    machine.diskMs = simulation.plan.diskMs;
    machine.armed = [];
    machine.disk.clearFaults();
    machine.resume();
  }
}

/** Whether all machines are serving and no call is open. One that has failed may still be closing. */
function isQuiescent({ list, users, administrator }: Simulation): boolean {
  return (
    list.every(
      ({ serving, member, removed, leaving }) => (serving && member !== null) || removed || leaving,
    ) &&
    users.clients.every(({ busy }) => !busy) &&
    administrator.idle
  );
}

/** Whether all members have applied the whole log. */
function converged(simulation: Simulation): boolean {
  const members = simulation.members();
  const [first] = members;
  return (
    first !== undefined &&
    members.every(
      ({ appliedIndex, committedIndex, store }) =>
        appliedIndex === first.appliedIndex &&
        store.appliedIndex === appliedIndex &&
        committedIndex === appliedIndex &&
        store.revision === first.store.revision,
    ) &&
    simulation.invariants.highestRevision === first.store.revision
  );
}

function describe({ list }: Simulation): string {
  return list
    .map((machine) => {
      const { member } = machine;
      const state = machine.removed ? 'removed' : (machine.incarnation?.state ?? 'down');
      return member === null
        ? `${machine.name}: ${state}`
        : `${machine.name}: ${state} leader ${member.leader.toString(16)} term ${member.term} committed ${member.committedIndex} applied ${member.appliedIndex} revision ${member.store.revision}`;
    })
    .join('\n');
}
