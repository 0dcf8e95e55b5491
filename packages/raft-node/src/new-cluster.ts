/**
 * Makes a new cluster from what is left of another: a survivor's folder, or an exported snapshot.
 *
 * The new cluster has one founder, so its nodes cannot begin with different states. Its name is random, so
 * no node of any earlier cluster can take part in it.
 */
import { type Entry, EntryType, NONE, type NodeId, type SaveStep, type Snapshot } from '@quorate/raft';
import { asBuffer, withHeader } from './batch.ts';
import { newClusterName } from './cluster-name.ts';
import { versionOf } from './control.ts';
import { inquire } from './inquiry.ts';
import type { Membership, Peer } from './membership.ts';
import { nodeEnv } from './node/env.ts';
import { readExport } from './node/export-file.ts';
import { isUsedFolder } from './node/file-storage.ts';
import {
  type ClusterOptions,
  type ClusterSettings,
  checkNames,
  checkPeer,
  clusterSettingsOf,
  identityOf,
  storageOf,
} from './options.ts';
import { checkNotDiverged, initialSystemState, replay } from './recovery.ts';
import type { NodeStorage, Recovered } from './storage.ts';
import { SystemState } from './system-state.ts';

/** The options that all nodes of a new cluster are started with from then on. */
export interface NewCluster {
  /** The founder. Further nodes join by `addMember`. */
  readonly peers: readonly [Peer];
  readonly clusterName: string;
}

export interface RecoveryTarget {
  /** A folder that no node has used yet. */
  readonly dir?: string;
  /** Takes the place of `dir`. */
  readonly storage?: NodeStorage;
  /** Where the other nodes will reach the founder. Default: the survivor's address. */
  readonly address?: string;
}

export interface ImportTarget extends RecoveryTarget, Peer {
  readonly address: string;
}

/** The founder's log is written in steps of about this size. */
const STEP_BYTES = 4 * 1024 * 1024;
const TERM = 1;

/** Writes the folder of a new cluster's founder, whose state is that of a file of `exportSnapshot`. */
export async function importSnapshot(file: string, target: ImportTarget): Promise<NewCluster> {
  checkNames(target, ['id', 'address', 'dir', 'storage']);
  const founder = { id: target.id, address: target.address };
  checkPeer(founder, {});
  const storage = emptyStorageOf(target);
  const cluster: NewCluster = { peers: [founder], clusterName: newClusterName(nodeEnv, null) };
  await readExport(file, async (data, content) => {
    const snapshot = firstSnapshot(data, founder);
    await found(cluster, storage, () => storage.writeSnapshot(snapshot, content).then(() => snapshot), []);
  });
  return cluster;
}

/**
 * Writes the folder of a new cluster's founder from that of a stopped node, whose cluster has lost its
 * majority for good. The founder gets every command in the survivor's log, whether it was committed or not.
 * It refuses if the members that still run are a quorum with the survivor, or if one has a newer log.
 * @param survivor the options that the survivor is started with. Its machine is not needed.
 */
export async function recoverCluster(survivor: ClusterOptions, target: RecoveryTarget): Promise<NewCluster> {
  checkNames(target, ['address', 'dir', 'storage']);
  const storage = emptyStorageOf(target);
  const settings = clusterSettingsOf(survivor, target.address);
  if (survivor.dir !== undefined && !isUsedFolder(survivor.dir)) {
    throw new Error(`${survivor.dir} is not the folder of a node`);
  }
  const recovered = await settings.storage.open(settings.identity);
  try {
    checkNotDiverged(settings, recovered);
    const { committed, latest } = membershipsOf(settings, recovered);
    const address = target.address ?? latest.get(settings.id)?.address;
    if (recovered.log.lastIndex() === 0 || address === undefined) {
      throw new Error(`node ${settings.id} never got its cluster's log, so nothing can be recovered from it`);
    }
    const founder = { id: settings.id, address };
    checkPeer(founder, settings.transport);
    await checkQuorumIsLost(settings, recovered, founder, committed, latest);
    const cluster: NewCluster = {
      peers: [founder],
      clusterName: newClusterName(settings.env, settings.cluster),
    };
    const copySnapshot = async (): Promise<Snapshot | null> => {
      if (recovered.snapshot === null) return null;
      const { meta, data } = recovered.snapshot;
      const snapshot = firstSnapshot(data, founder);
      await settings.storage.readSnapshot(meta.index, (content) => storage.writeSnapshot(snapshot, content));
      return snapshot;
    };
    await found(cluster, storage, copySnapshot, entriesToKeep(settings, recovered));
    return cluster;
  } finally {
    await settings.storage.close();
  }
}

function emptyStorageOf(target: RecoveryTarget): NodeStorage {
  const storage = storageOf(target);
  if (target.dir !== undefined && isUsedFolder(target.dir)) {
    const hint = 'a new cluster needs a new one, also after an attempt that has failed';
    throw new Error(`${target.dir} is the folder of a node already: ${hint}`);
  }
  return storage;
}

/** The members as of the survivor's commit index, and as of the end of its log. */
function membershipsOf(
  settings: ClusterSettings,
  recovered: Recovered,
): { committed: Membership; latest: Membership } {
  const system = initialSystemState(settings, recovered);
  let committed = system.membership;
  for (const { entry } of replay(system, recovered)) {
    if (entry.index <= (recovered.hardState?.commit ?? 0)) committed = system.membership;
  }
  return { committed, latest: system.membership };
}

async function checkQuorumIsLost(
  settings: ClusterSettings,
  { log }: Recovered,
  founder: Peer,
  committed: Membership,
  latest: Membership,
): Promise<void> {
  const isAsked = ({ id }: Peer): boolean => id !== founder.id && committed.get(id)?.role !== 'removed';
  const last = { index: log.lastIndex(), term: log.term(log.lastIndex()) };
  const { running, ahead } = await inquire(settings, founder.address, latest.records.filter(isAsked), last);
  const voters = committed.conf.voters.filter((id) => id === founder.id || running.has(id));
  if (voters.length >= committed.quorum) {
    throw new Error(`the cluster has a quorum with ${listOf(voters)}: start node ${founder.id} as it is`);
  }
  if (ahead.length > 0) {
    throw new Error(`${listOf(ahead)} may have writes that node ${founder.id} lacks: recover from there`);
  }
}

function listOf(ids: readonly NodeId[]): string {
  return ids.map((id) => `node ${id}`).join(' and ');
}

/** A snapshot with the same state and indexes of commands, for a cluster that only has `founder`. */
function firstSnapshot(data: Uint8Array, founder: Peer): Snapshot {
  const { system: old, isStream } = SystemState.decode(data);
  const system = SystemState.founded([founder]);
  system.commandIndex = old.commandIndex;
  system.machineVersion = old.machineVersion;
  return { meta: { index: 1, term: TERM, conf: system.membership.conf }, data: system.encode(isStream) };
}

/**
 * The data of the entries that reach the machine. Batches become the founder's, from before its first start.
 */
function* entriesToKeep(settings: ClusterSettings, recovered: Recovered): Generator<Uint8Array> {
  let sequence = 0;
  for (const { entry, hasCommands } of replay(initialSystemState(settings, recovered), recovered)) {
    if (versionOf(entry) !== null) yield entry.data;
    if (!hasCommands) continue;
    const header = { node: settings.id, incarnation: 0, sequence: ++sequence, isOldest: true };
    yield withHeader(asBuffer(entry.data), header);
  }
}

/** The term is saved last, so that `checkInheritedLog` refuses a folder that a crash has left unfinished. */
async function found(
  { peers, clusterName }: NewCluster,
  storage: NodeStorage,
  writeSnapshot: () => Promise<Snapshot | null>,
  log: Iterable<Uint8Array>,
): Promise<void> {
  const { log: existing } = await storage.open(identityOf(peers[0].id, peers, clusterName).identity);
  const save = (step: Partial<SaveStep>): Promise<void> =>
    new Promise((resolve, reject) => {
      const whole = { snapshot: null, entries: [], hardState: null, mustSync: true, ...step };
      storage.save(whole, (error) => (error === null ? resolve() : reject(error)));
    });
  try {
    const snapshot = await writeSnapshot();
    if (snapshot !== null) await save({ snapshot });
    let index = existing.lastIndex();
    let [entries, bytes]: [Entry[], number] = [[], 0];
    for (const data of log) {
      entries.push({ index: ++index, term: TERM, type: EntryType.normal, data });
      bytes += data.length;
      if (bytes < STEP_BYTES) continue;
      await save({ entries });
      [entries, bytes] = [[], 0];
    }
    await save({ entries });
    await save({ hardState: { term: TERM, vote: NONE, commit: index } });
  } finally {
    await storage.close();
  }
}
