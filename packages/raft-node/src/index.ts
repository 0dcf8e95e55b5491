/** `@quorate/raft-node`: the public names. */

export type { RaftNodeEvents } from './driver.ts';
export type { Env } from './env.ts';
export { ApplyError, RaftNodeError, type RaftNodeErrorCode } from './errors.ts';
export {
  type Codec,
  type Frozen,
  frozen,
  jsonCodec,
  type Position,
  type SnapshotContent,
  type StateMachine,
} from './machine.ts';
export type { Member, Peer } from './membership.ts';
export { MemoryNetwork } from './memory/network.ts';
export { MemoryNodeStorage } from './memory/storage.ts';
export {
  type ImportTarget,
  importSnapshot,
  type NewCluster,
  type RecoveryTarget,
  recoverCluster,
} from './new-cluster.ts';
export { FileStorage, type FileStorageOptions } from './node/file-storage.ts';
export { GrpcTransport, type GrpcTransportOptions, type TlsOptions } from './node/grpc-transport.ts';
export type { ClusterOptions, RaftNodeOptions } from './options.ts';
export type { RaftNode } from './raft-node.ts';
export type { RequestOptions } from './request.ts';
export { decodeRows, encodeRows } from './rows.ts';
export { startRaftNode } from './start.ts';
export type { FollowerStatus, LogStatus, RaftNodeStatus } from './status.ts';
export type { NodeStorage, Recovered } from './storage.ts';
export { MAX_PACKET_BYTES, type Receiver, type Transport } from './transport.ts';
