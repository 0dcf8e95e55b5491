/** What a node tells its operator. `metrics.ts` gives the same to Prometheus. */
import { NONE, type NodeId, type Role } from '@quorate/raft';
import type { Driver } from './driver.ts';
import type { Member } from './membership.ts';

/** The log counts *entries*, each of which holds many commands or none. */
export interface LogStatus {
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The size of the log in the storage, or null if the storage does not tell. */
  readonly bytes: number | null;
  /** The size of the committed entries that wait for the machine. */
  readonly backlogBytes: number;
}

export interface FollowerStatus {
  readonly id: NodeId;
  /** Whether it has answered within the last election timeout. */
  readonly isActive: boolean;
  /** How many of the leader's entries it has not stored. */
  readonly lag: number;
  /** How many committed entries it had not applied at its last report, or null if it has made none. */
  readonly applyLag: number | null;
  /** The version that its machine declares, or null if it has made no report. */
  readonly version: number | null;
}

export interface RaftNodeStatus {
  readonly id: NodeId;
  readonly role: Role | 'stopped';
  readonly leader: NodeId | null;
  readonly term: number;
  /** The index of the last command that the machine was given. */
  readonly appliedIndex: number;
  /** The version that the cluster has agreed on, as `apply` gets it. */
  readonly version: number;
  readonly members: readonly Member[];
  readonly log: LogStatus;
  /** The time since this node's newest snapshot was stored, or null if it has none. */
  readonly snapshotAgeMs: number | null;
  /** The other members if this node leads, and otherwise none. */
  readonly followers: readonly FollowerStatus[];
  /** Whether the other voters that are running and up to date are a quorum. */
  readonly canStop: boolean;
  /** What is wrong at present, as in the `warning` event. */
  readonly problems: readonly string[];
}

export function statusOf(driver: Driver): RaftNodeStatus {
  const { settings, raft, signal, applier, reports, backlog, snapshots } = driver;
  const { hardState, lastIndex, progress } = raft.status();
  const others = signal.aborted ? [] : progress.filter(({ id }) => id !== settings.id);
  return {
    id: settings.id,
    role: signal.aborted ? 'stopped' : raft.role,
    leader: signal.aborted || raft.leader === NONE ? null : raft.leader,
    term: raft.term,
    appliedIndex: applier.system.commandIndex,
    version: applier.system.machineVersion,
    members: driver.membership().members,
    log: {
      commitIndex: hardState.commit,
      appliedIndex: applier.applied.index,
      bytes: settings.storage.logBytes?.() ?? null,
      backlogBytes: backlog.bytes,
    },
    snapshotAgeMs: snapshots.ageMs,
    followers: others.map(({ id, match, recentlyActive }) => {
      const report = reports.lastOf(id);
      return {
        id,
        isActive: recentlyActive,
        lag: lastIndex - match,
        applyLag: report === undefined ? null : Math.max(0, hardState.commit - report.appliedIndex),
        version: report?.version ?? null,
      };
    }),
    canStop: signal.aborted || canStop(driver),
    problems: driver.problems,
  };
}

function canStop(driver: Driver): boolean {
  const membership = driver.membership();
  if (membership.get(driver.settings.id)?.role !== 'voter') return true;
  const upToDate = driver.others().filter(({ id, role }) => {
    const report = driver.reports.freshOf(id);
    return role === 'voter' && report?.takesEntries && report.commitIndex >= driver.earlierCommitIndex;
  });
  return upToDate.length >= membership.quorum;
}
