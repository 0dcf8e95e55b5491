/** What every entry point of the client exports, whatever its transport. */

export type { Access, Auth, AuthStatus, Permission, Role, User } from './auth.ts';
export { type Bytes, toBytes, toText } from './bytes.ts';
export type { CallEnd, CallHook, CallStart } from './call-hook.ts';
export type { Cluster, Member } from './cluster.ts';
export type { Codec, Collection, CollectionOptions, CollectionWatch, Item, Schema } from './collection.ts';
export { campaign, Leadership, leader, observe } from './concurrency/election.ts';
export { LeaseSession, type LeaseSessionOptions, openLeaseSession } from './concurrency/lease-session.ts';
export { HeldLock, lock, tryLock } from './concurrency/lock.ts';
export type { HoldOptions, LeaderOptions, LeaderScope, LockScope } from './concurrency/scopes.ts';
export { QueueEntry } from './concurrency/wait-queue.ts';
export type { Client, ConnectTarget } from './connect.ts';
export type { ConnectionState, EndpointState } from './endpoints.ts';
export {
  ClientError,
  type ClientErrorCode,
  type ConnectionFailure,
  InvalidValueError,
  type LocalCode,
  type ValueIssue,
  WatchCanceledError,
} from './errors.ts';
export type { Child, ChildrenOptions } from './inspect/children.ts';
export type { History, HistoryOptions, KeyVersion, Origin, VersionsOptions } from './inspect/history.ts';
export type { Inspect } from './inspect/inspect.ts';
export type { SearchMatch, SearchOptions, SearchResult } from './inspect/search.ts';
export { isUnsupported } from './inspect/service.ts';
export type { Activity, Top, TopOptions } from './inspect/top.ts';
export type { Space, Usage, UsageOptions } from './inspect/usage.ts';
export type { KeepAlive, KeepAliveOptions, Renewal } from './keep-alive.ts';
export type { Kv, TtlOptions } from './kv.ts';
export type { LeaseGrant, LeaseInfo, Leases } from './lease.ts';
export type { Quota, QuotaBounds, Quotas, UserBounds, UserLimit, UserLimits } from './limits.ts';
export type { Alarm, AlarmKind, HashKv, Maintenance, SnapshotPart, Status } from './maintenance.ts';
export { type MirrorOptions, type MirrorStep, mirror } from './mirror.ts';
export type { Namespace } from './namespace.ts';
export {
  type AbortOptions,
  type CallOptions,
  type ConnectOptions,
  type Credentials,
  defaults,
  type TlsOptions,
} from './options.ts';
export {
  allKeys,
  between,
  fromKey,
  type KeyRange,
  type KeySelector,
  oneKey,
  prefix,
  prefixEnd,
} from './range.ts';
export type { DeleteOptions, PutOptions, RangeOptions } from './request.ts';
export type {
  DeleteResult,
  Header,
  KeyValue,
  NestedTxnResult,
  OpResult,
  PutResult,
  RangeResult,
  TxnResult,
} from './response.ts';
export type { CallKind } from './rpc-client.ts';
export type { Lifetime, Transaction, TransactOptions } from './transact.ts';
export type { ChannelState } from './transport.ts';
export { type Comparison, compare, type Op, op, type Relation, type Txn, type TypedTxn } from './txn.ts';
export type { Change, View } from './view.ts';
export type { Watch, WatchBatch, WatchEvent, WatchOptions } from './watch.ts';
