/** A node's options, and the checks that turn them into its settings. */
import { createHash } from 'node:crypto';
import type { NodeId } from '@quorate/raft';
import { ELECTION_TICKS } from './clock.ts';
import type { Env } from './env.ts';
import type { Codec, SnapshotContent, StateMachine } from './machine.ts';
import { byId, type Peer } from './membership.ts';
import { nodeEnv } from './node/env.ts';
import { FileStorage } from './node/file-storage.ts';
import { GrpcTransport, type TlsOptions } from './node/grpc-transport.ts';
import type { AnyMachine } from './snapshots.ts';
import type { NodeStorage } from './storage.ts';
import type { Transport } from './transport.ts';

export interface RaftNodeOptions<
  Command = Buffer,
  Result = unknown,
  Content extends SnapshotContent = Uint8Array,
> {
  /** From 1 to 2^64 - 1. A node that has lost its folder needs a new id. */
  readonly id: NodeId;
  /**
   * The nodes that founded the cluster. The list identifies the cluster, so it is the same on every node and
   * at every start, whoever has come or gone since. A node that is not in it waits for `addMember`.
   */
  readonly peers: readonly Peer[];
  readonly machine: StateMachine<Command, Result, Content>;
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
  /** Takes the place of `dir`. */
  readonly storage?: NodeStorage;
  /** Takes the place of `listen`, `tls` and `allowPlaintext`. */
  readonly transport?: Transport;
  /** The clock and randomness, for simulations. */
  readonly env?: Env;
}

export type AnyOptions = RaftNodeOptions<unknown, unknown, SnapshotContent> & {
  readonly codec?: Codec<unknown>;
};

export interface Settings {
  readonly id: NodeId;
  readonly founders: readonly Peer[];
  /** A hash of the founders and the cluster's name. */
  readonly cluster: Uint8Array;
  /** Names this node and its cluster, for the storage. */
  readonly identity: string;
  readonly machine: AnyMachine;
  readonly codec: Codec<unknown>;
  readonly storage: NodeStorage;
  readonly transport: Transport;
  readonly env: Env;
  readonly tickMs: number;
  readonly timeoutTicks: number;
  readonly snapshotAfterBytes: number;
}

const NETWORK_OPTIONS = ['listen', 'tls', 'allowPlaintext'] as const;
const NUMBERS = { electionTimeoutMs: 1_000, requestTimeoutMs: 30_000, snapshotAfterBytes: 32 * 1024 * 1024 };
const NAMES: readonly string[] = [
  ...['id', 'peers', 'machine', 'codec', 'dir', 'clusterName', 'storage', 'transport', 'env'],
  ...NETWORK_OPTIONS,
  ...Object.keys(NUMBERS),
];
const MAX_ADDRESS_LENGTH = 1024;

/** @throws TypeError that names the option */
export function settingsOf(options: AnyOptions): Settings {
  const unknown = Object.keys(options).find((name) => !NAMES.includes(name));
  check(unknown === undefined, `there is no option \`${unknown}\`; the options are ${NAMES.join(', ')}`);
  const { id, machine, clusterName = '' } = options;
  checkId(id);
  check(Array.isArray(options.peers) && options.peers.length > 0, '`peers` must list at least one node');
  for (const method of ['apply', 'snapshot', 'restore'] as const) {
    check(typeof machine?.[method] === 'function', `\`machine\` needs the method \`${method}\``);
  }
  const transport = transportOf(options);
  const founders = foundersOf(options.peers, transport);
  const cluster = JSON.stringify([clusterName, ...founders.map((peer) => `${peer.id}=${peer.address}`)]);
  const tickMs = numberOf(options, 'electionTimeoutMs') / ELECTION_TICKS;
  return {
    id,
    founders,
    cluster: createHash('sha256').update(cluster).digest().subarray(0, 16),
    identity: `node ${id} of the cluster ${cluster}`,
    machine,
    codec: codecOf(options),
    storage: storageOf(options),
    transport,
    env: options.env ?? nodeEnv,
    tickMs,
    timeoutTicks: Math.ceil(numberOf(options, 'requestTimeoutMs') / tickMs),
    snapshotAfterBytes: numberOf(options, 'snapshotAfterBytes'),
  };
}

export function checkId(id: NodeId): void {
  check(
    typeof id === 'bigint' && id > 0n && id < 2n ** 64n,
    `an id is a bigint from 1n up, not ${String(id)}`,
  );
}

export function checkPeer({ id, address }: Peer, transport: Transport): void {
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

function transportOf(options: AnyOptions): Transport {
  const { id, peers, transport, tls, allowPlaintext } = options;
  if (transport !== undefined) {
    const unused = NETWORK_OPTIONS.find((name) => options[name] !== undefined);
    check(unused === undefined, `\`${unused}\` has no effect beside \`transport\``);
    return transport;
  }
  for (const peer of peers) checkId(peer.id);
  const listen = options.listen ?? peers.find((peer) => peer.id === id)?.address;
  check(listen !== undefined, `node ${id} is not among \`peers\`, so it needs \`listen\``);
  return new GrpcTransport({ listen, tls, allowPlaintext });
}

function storageOf({ dir, storage }: AnyOptions): NodeStorage {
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

function numberOf(options: AnyOptions, name: keyof typeof NUMBERS): number {
  const value = options[name] ?? NUMBERS[name];
  check(Number.isSafeInteger(value) && value > 0, `\`${name}\` must be a positive integer`);
  return value;
}

function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new TypeError(message);
}
