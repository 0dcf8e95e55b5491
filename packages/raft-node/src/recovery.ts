/** Finds where a node starts from, given what its storage and its machine have kept. */
import {
  decodeConfChange,
  type Entry,
  EntryType,
  NONE,
  RawNode,
  type Snapshot,
  StorageUnavailableError,
} from '@quorate/raft';
import { commandsOf, headerOf } from './batch.ts';
import { ELECTION_TICKS } from './clock.ts';
import { RaftNodeError } from './errors.ts';
import { fromConfChange } from './membership.ts';
import type { ClusterSettings, Settings } from './options.ts';
import type { Recovered } from './storage.ts';
import { SystemState } from './system-state.ts';

const MIB = 1024 * 1024;

/** The system state as of the snapshot, or of the empty log. */
export function initialSystemState({ founders }: ClusterSettings, { snapshot }: Recovered): SystemState {
  return snapshot === null ? SystemState.founded(founders) : SystemState.decode(snapshot.data).system;
}

/**
 * Walks the log after the snapshot without a machine, whether it is committed or not. After each step, the
 * members and the count of commands in `system` include that entry.
 */
export function* replay(
  system: SystemState,
  { log, snapshot }: Recovered,
): Generator<{ entry: Entry; hasCommands: boolean }> {
  for (let next = (snapshot?.meta.index ?? 0) + 1; next <= log.lastIndex();) {
    for (const entry of log.entries(next, log.lastIndex() + 1, MIB)) {
      const header = headerOf(entry);
      const hasCommands = header !== null && system.admit(header);
      if (hasCommands) system.commandIndex += commandsOf(entry).length;
      if (entry.type === EntryType.confChange) system.change(fromConfChange(decodeConfChange(entry.data)));
      next += 1;
      yield { entry, hasCommands };
    }
  }
}

/**
 * The only founder of a cluster needs nobody's vote, so it would serve whatever part of the state it has as
 * the whole. The term is the last thing that is written for it.
 */
export function checkInheritedLog({ inheritsLog, id }: Settings, { hardState }: Recovered): void {
  if (!inheritsLog || (hardState?.term ?? 0) > 0) return;
  throw new Error(
    `node ${id} founds its cluster, but its folder is not one that \`importSnapshot\` or \`recoverCluster\` ` +
      'has finished: check `dir`, repeat that call with a new folder, or replace the node if it has lost its own',
  );
}

/** Its snapshot or its machine's own files may hold the wrong state, which it would serve until a check. */
export function checkNotDiverged({ id }: ClusterSettings, { hasDiverged }: Recovered): void {
  if (!hasDiverged) return;
  const hint = 'mend the machine, remove this node, and add a new one with an empty folder';
  throw new RaftNodeError('DIVERGED', `the state of node ${id} has differed from that of a quorum: ${hint}`);
}

/**
 * Asks the machine which commands it has stored itself. It only ever gets commands that are in this node's
 * log. If it has more, it belongs to another history, and skipping commands for it would lose them.
 */
export async function storedIndexOf(settings: Settings, recovered: Recovered): Promise<number> {
  if (settings.machine.appliedIndex === undefined) return 0;
  const stored = await settings.machine.appliedIndex();
  if (!Number.isSafeInteger(stored) || stored < 0) {
    throw new TypeError(`appliedIndex() must return a whole number, or 0 at first, but returned ${stored}`);
  }
  const system = initialSystemState(settings, recovered);
  for (const _ of replay(system, recovered)) if (system.commandIndex >= stored) break;
  if (stored <= system.commandIndex) return stored;
  throw new Error(
    `the machine has applied ${stored} commands, but this node's log has only ${system.commandIndex}: ` +
      'they do not belong together',
  );
}

/** @param newestSnapshot gives what a follower gets if it needs entries that are gone */
export function createRaft(
  settings: Settings,
  recovered: Recovered,
  newestSnapshot: () => Snapshot | null,
): RawNode {
  const { log, snapshot } = recovered;
  const hardState = recovered.hardState ?? { term: 0, vote: NONE, commit: 0 };
  const { conf } = initialSystemState(settings, recovered).membership;
  return new RawNode({
    id: settings.id,
    random: (bound: number) => settings.env.random(bound),
    electionTicks: ELECTION_TICKS,
    applied: snapshot?.meta.index ?? 0,
    // Entries are read from the log's files in one turn, and a heartbeat waits behind the appends in flight.
    maxInflightBytes: 8 * MIB,
    maxApplyingBytes: 4 * MIB,
    storage: {
      initialState: () => ({ hardState, conf }),
      entries: (low: number, high: number, maxBytes: number) => log.entries(low, high, maxBytes),
      term: (index: number) => log.term(index),
      firstIndex: () => log.firstIndex(),
      lastIndex: () => log.lastIndex(),
      snapshot(): Snapshot {
        const newest = newestSnapshot();
        if (newest === null) throw new StorageUnavailableError('there is no snapshot yet');
        return newest;
      },
    },
  });
}
