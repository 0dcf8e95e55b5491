/**
 * Hooks for injecting bugs into a member. Each wraps an interface between two components, and does nothing by
 * default.
 *
 * The member is built from these interfaces anyway, so production code needs no changes. The bugs are in
 * `mutants.ts`.
 */
import type { HandlerTable } from '@quorate/grpc-server';
import type { Backend, Store, StoreOptions } from '@quorate/mvcc';
import type { RaftConfig, RawNode } from '@quorate/raft';
import type { Env, Member, Network } from '@quorate/server';
import type { Lessor } from '@quorate/server/testing';
import type { Disk } from '@quorate/wal';

export interface Mutations {
  disk(disk: Disk): Disk;
  /** @param visit marks a failpoint, where the member may crash */
  backend(backend: Backend, visit: (failpoint: string) => void): Backend;
  network(network: Network): Network;
  storeOptions(options: StoreOptions): StoreOptions;
  store<S extends Store>(store: S, env: Env): S;
  lessor(lessor: Lessor): Lessor;
  /** Asks the member whether a read may be answered. */
  confirmRead(member: Member, deadlineMs: number, done: (error: Error | null) => void): void;
  handlers(handlers: HandlerTable, member: Member): HandlerTable;
  /** Null uses the unmodified Raft node. */
  readonly node: ((config: RaftConfig) => RawNode) | null;
}

export const SOUND: Mutations = {
  disk: (disk) => disk,
  backend: (backend) => backend,
  network: (network) => network,
  storeOptions: (options) => options,
  store: (store) => store,
  lessor: (lessor) => lessor,
  confirmRead: (member, deadlineMs, done) => member.confirmRead(deadlineMs, done),
  handlers: (handlers) => handlers,
  node: null,
};
