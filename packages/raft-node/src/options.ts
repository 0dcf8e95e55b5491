/** A node's options, and the checks that turn them into its settings. */
import { createHash } from 'node:crypto';
import type { NodeId } from '@quorate/raft';
import { ELECTION_TICKS } from './clock.ts';
import { isNewClusterName, replacedBy } from './cluster-name.ts';
import { MAX_MACHINE_VERSION } from './control.ts';
import type { Env } from './env.ts';
import type { AnyMachine, Codec, SnapshotContent, StateMachine } from './machine.ts';
import { byId, type Peer } from './membership.ts';
import { nodeEnv } from './node/env.ts';
import { FileStorage } from './node/file-storage.ts';
import { GrpcTransport, type TlsOptions } from './node/grpc-transport.ts';
import type { NodeStorage } from './storage.ts';
import type { Transport } from './transport.ts';

/** The options of a node that do not depend on its machine. */
export interface ClusterOptions {
  /** From 1 to 2^64 - 1. A node that has lost its folder needs a new id. */
  readonly id: NodeId;
  /**
   * The nodes that founded the cluster. The list identifies the cluster, so it is the same on every node and
   * at every start, whoever has come or gone since. A node that is not in it waits for `addMember`.
   */
  readonly peers: readonly Peer[];
  /** The folder for the log and the snapshots. The machine may keep files of its own there. */
  readonly dir?: string;
  /** `host:port`. Default: this node's address in `peers`. */
  readonly listen?: string;
  /** Makes the nodes prove to each other that their certificates are signed by `ca`. */
  readonly tls?: TlsOptions;
  /**
   * Allows listening beyond loopback without TLS. Whoever reaches the port can then read and write all data.
   */
  readonly allowPlaintext?: boolean;
  /** Tells apart clusters that have the same `peers`. */
  readonly clusterName?: string;
  /** How long a follower waits for its leader before an election, at least. Default 1,000. */
  readonly electionTimeoutMs?: number;
  /** How long a request is retried. Default 30,000. */
  readonly requestTimeoutMs?: number;
  /**
   * A snapshot is taken after this much log, or after the last one's size if that is more. Default 32 MiB.
   */
  readonly snapshotAfterBytes?: number;
  /**
   * The node takes no new entries while more committed log than this waits for its machine. Default 32 MiB.
   */
  readonly maxBacklogBytes?: number;
  /** Takes the place of `dir`. */
  readonly storage?: NodeStorage;
  /** Takes the place of `listen`, `tls` and `allowPlaintext`. */
  readonly transport?: Transport;
  /** The clock and randomness, for simulations. */
  readonly env?: Env;
}

export interface RaftNodeOptions<
  Command = Buffer,
  Result = unknown,
  Content extends SnapshotContent = Uint8Array,
> extends ClusterOptions {
  readonly machine: StateMachine<Command, Result, Content>;
}

export type AnyOptions = RaftNodeOptions<unknown, unknown, SnapshotContent> & {
  readonly codec?: Codec<unknown>;
};

export interface ClusterSettings {
  readonly id: NodeId;
  readonly founders: readonly Peer[];
  /** A hash of the founders and the cluster's name. */
  readonly cluster: Uint8Array;
  /** Names this node and its cluster, for the storage. */
  readonly identity: string;
  /** The hash of the cluster that this one was recovered from, or null. */
  readonly replaced: Uint8Array | null;
  readonly storage: NodeStorage;
  readonly transport: Transport;
  readonly env: Env;
  readonly tickMs: number;
}

export interface Settings extends ClusterSettings {
  readonly machine: AnyMachine;
  /** The version that the machine declares. */
  readonly version: number;
  /** Whether `importSnapshot` or `recoverCluster` has written this node's first log. */
  readonly inheritsLog: boolean;
  readonly codec: Codec<unknown>;
  readonly timeoutTicks: number;
  readonly snapshotAfterBytes: number;
  readonly maxBacklogBytes: number;
}

const NETWORK_OPTIONS = ['listen', 'tls', 'allowPlaintext'] as const;
const NUMBERS = {
  electionTimeoutMs: 1_000,
  requestTimeoutMs: 30_000,
  snapshotAfterBytes: 32 * 1024 * 1024,
  maxBacklogBytes: 32 * 1024 * 1024,
};
const NAMES: readonly string[] = [
  ...['id', 'peers', 'machine', 'codec', 'dir', 'clusterName', 'storage', 'transport', 'env'],
  ...NETWORK_OPTIONS,
  ...Object.keys(NUMBERS),
];
const MAX_ADDRESS_LENGTH = 1024;

/** @throws TypeError that names the option */
export function settingsOf(options: AnyOptions): Settings {
  const settings = clusterSettingsOf(options);
  const { machine } = options;
  for (const method of ['apply', 'snapshot', 'restore'] as const) {
    check(typeof machine?.[method] === 'function', `\`machine\` needs the method \`${method}\``);
  }
  const { version = 0, digest } = machine;
  const isVersion = Number.isInteger(version) && version >= 0 && version <= MAX_MACHINE_VERSION;
  check(isVersion, `the \`version\` of a machine is a whole number from 0 up, not ${String(version)}`);
  check(digest === undefined || typeof digest === 'function', 'the `digest` of a machine must be a method');
  return {
    ...settings,
    machine,
    version,
    inheritsLog: isNewClusterName(options.clusterName ?? '') && settings.founders[0]!.id === settings.id,
    codec: codecOf(options),
    timeoutTicks: Math.ceil(numberOf(options, 'requestTimeoutMs') / settings.tickMs),
    snapshotAfterBytes: numberOf(options, 'snapshotAfterBytes'),
    maxBacklogBytes: numberOf(options, 'maxBacklogBytes'),
  };
}

/** @param address where the node listens without `listen`, if not at its address in `peers` */
export function clusterSettingsOf(options: ClusterOptions, address?: string): ClusterSettings {
  checkNames(options, NAMES);
  const { id, clusterName = '' } = options;
  checkId(id);
  check(Array.isArray(options.peers) && options.peers.length > 0, '`peers` must list at least one node');
  const transport = transportOf(options, address);
  const founders = foundersOf(options.peers, transport);
  return {
    id,
    founders,
    ...identityOf(id, founders, clusterName),
    replaced: replacedBy(clusterName),
    storage: storageOf(options),
    transport,
    env: options.env ?? nodeEnv,
    tickMs: numberOf(options, 'electionTimeoutMs') / ELECTION_TICKS,
  };
}

/** @param founders in order of id */
export function identityOf(
  id: NodeId,
  founders: readonly Peer[],
  clusterName: string,
): Pick<ClusterSettings, 'cluster' | 'identity'> {
  const cluster = JSON.stringify([clusterName, ...founders.map((peer) => `${peer.id}=${peer.address}`)]);
  return {
    cluster: createHash('sha256').update(cluster).digest().subarray(0, 16),
    identity: `node ${id} of the cluster ${cluster}`,
  };
}

export function checkNames(options: object, names: readonly string[]): void {
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  check(unknown === undefined, `there is no option \`${unknown}\`; the options are ${names.join(', ')}`);
}

export function checkId(id: NodeId): void {
  check(
    typeof id === 'bigint' && id > 0n && id < 2n ** 64n,
    `an id is a bigint from 1n up, not ${String(id)}`,
  );
}

export function checkPeer({ id, address }: Peer, transport: Pick<Transport, 'checkAddress'>): void {
  checkId(id);
  const isText = typeof address === 'string' && address !== '' && address.length <= MAX_ADDRESS_LENGTH;
  check(isText, `node ${id} needs an address`);
  transport.checkAddress?.(address);
}

function foundersOf(peers: readonly Peer[], transport: Transport): Peer[] {
  for (const peer of peers) checkPeer(peer, transport);
  for (const field of ['id', 'address'] as const) {
    check(new Set(peers.map((peer) => peer[field])).size === peers.length, `two \`peers\` have one ${field}`);
  }
  return peers.map(({ id, address }) => ({ id, address })).sort(byId);
}

function transportOf(options: ClusterOptions, address: string | undefined): Transport {
  const { id, peers, transport, tls, allowPlaintext } = options;
  if (transport !== undefined) {
    const unused = NETWORK_OPTIONS.find((name) => options[name] !== undefined);
    check(unused === undefined, `\`${unused}\` has no effect beside \`transport\``);
    return transport;
  }
  for (const peer of peers) checkId(peer.id);
  const listen = options.listen ?? address ?? peers.find((peer) => peer.id === id)?.address;
  check(listen !== undefined, `node ${id} is not among \`peers\`, so it needs \`listen\``);
  return new GrpcTransport({ listen, tls, allowPlaintext });
}

export function storageOf({ dir, storage }: Pick<ClusterOptions, 'dir' | 'storage'>): NodeStorage {
  check(dir === undefined || storage === undefined, '`dir` has no effect beside `storage`');
  if (storage !== undefined) return storage;
  check(typeof dir === 'string' && dir !== '', 'a node needs `dir`, the folder for its log');
  return new FileStorage(dir);
}

function codecOf({ codec }: AnyOptions): Codec<unknown> {
  const isWhole =
    codec === undefined || (typeof codec.encode === 'function' && typeof codec.decode === 'function');
  check(isWhole, '`codec` needs the methods `encode` and `decode`');
  return {
    encode(command: unknown): Uint8Array {
      const data = codec === undefined ? command : codec.encode(command);
      check(data instanceof Uint8Array, 'a command must be a Uint8Array, or be made one by `codec`');
      return data;
    },
    decode: (data: Buffer): unknown => (codec === undefined ? data : codec.decode(data)),
  };
}

function numberOf(options: ClusterOptions, name: keyof typeof NUMBERS): number {
  const value = options[name] ?? NUMBERS[name];
  check(Number.isSafeInteger(value) && value > 0, `\`${name}\` must be a positive integer`);
  return value;
}

function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new TypeError(message);
}
