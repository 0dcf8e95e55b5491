/**
 * A real member that backs up to a directory, with a wall clock and storage faults under the test's control.
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openStore, type Store } from '@quorate/mvcc';
import { type BackupRestoreOptions, type RestoreTarget, restoreBackup } from '@quorate/offline';
import { OFFLINE_ENV } from '@quorate/offline/testing';
import { expect, onTestFinished, vi } from 'vitest';
import type { Operation } from '../../src/apply/operations.ts';
import { Backup } from '../../src/backup/backup.ts';
import { listStreams, type Stream } from '../../src/backup/catalog.ts';
import { DirectoryStorage } from '../../src/backup/node/directory-storage.ts';
import type { NameRange, StoredFile } from '../../src/backup/storage.ts';
import type { BackupPolicy } from '../../src/config/backup.ts';
import type { MemberConfig } from '../../src/config/member-config.ts';
import { ClusterClock } from '../../src/consensus/cluster-clock.ts';
import type { Env } from '../../src/env.ts';
import type { Member } from '../../src/member/member.ts';
import { runMember } from '../support/running-member.ts';

const SPEED = 50;
const PEER_URLS = ['http://127.0.0.1:2380'];

export const eventually = <T>(check: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 25_000, interval: 5 });

export function stateOf(store: Store) {
  const all = { key: Uint8Array.of(0), end: Uint8Array.of(0), revision: 0, limit: 0 };
  const keys = store.rangeSync(all).records.map(({ encoded }) => Buffer.from(encoded).toString('latin1'));
  const leases: string[] = [];
  store.scanMeta('leases', (key, row) => leases.push(Buffer.concat([key, row]).toString('hex')) > 0);
  return { revision: store.revision, compactRevision: store.compactRevision, keys, leases };
}

class FaultyStorage extends DirectoryStorage {
  refuses: RegExp | null = null;
  readonly written: string[] = [];
  /** The paths in each listing that the member made. */
  readonly listings: string[][] = [];

  override async list(stream?: string, range?: NameRange): Promise<StoredFile[]> {
    const files = await super.list(stream, range);
    if (range !== undefined) this.listings.push(files.map(({ path }) => path));
    return files;
  }

  override async put(path: string, bytes: Uint8Array): Promise<void> {
    if (this.refuses?.test(path)) throw new Error('the storage is down');
    await super.put(path, bytes);
    this.written.push(path);
  }
}

export class Rig {
  readonly folder = mkdtempSync(join(tmpdir(), 'quorate-backup-'));
  readonly dataDirectory = join(this.folder, 'data');
  readonly source = { location: join(this.folder, 'backup'), stream: '', environment: {} };
  readonly storage = new FaultyStorage(this.source.location);
  readonly warnings: string[] = [];
  /** The messages that the backup has logged. */
  readonly logged: string[] = [];
  timeMs = 1_000_000;
  /** How much later than they were written the backup sees entries, as on a member that catches up. */
  lateMs = 0;
  /** Added to the monotonic clock. */
  skippedMs = 0;
  /** For the spool. */
  hasRoom = true;
  takesSnapshots = true;
  /**
   * Without them, a copy of the data folder is like a clone of its disk: nothing tells it from the original.
   */
  hasFileIds = false;
  member!: Member;
  stop = async (): Promise<void> => {};
  #backup!: Backup;
  #restoreClock = (): void => {};

  constructor() {
    onTestFinished(async () => {
      await this.stop();
      this.#restoreClock();
      rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
    });
  }

  /** Starts the member, or restarts it. */
  async start(config: Partial<MemberConfig> = {}, policy: Partial<BackupPolicy> = {}): Promise<void> {
    await this.stop();
    const { dataDirectory } = this;
    // The cluster's clock would run on by itself.
    const clock = vi.spyOn(ClusterClock.prototype, 'nowMs').mockImplementation(() => this.timeMs);
    this.#restoreClock = () => clock.mockRestore();
    const small = { walSegmentBytes: 64 * 1024, raftTailBytes: 1024, heartbeatMs: 10, unsafeNoFsync: true };
    const { member, stop } = await runMember(
      { dataDirectory, maxLogBacklogBytes: 2 ** 30, ...small, ...config },
      (world) => ({ ...world, env: { ...world.env, wallMs: () => this.timeMs } }),
    );
    await eventually(() => expect(member.isPublished && member.featureLevel > 0).toBe(true));
    // Only the backup's time runs fast, and not while it stops, so that no timeout gets shorter.
    let speed = SPEED;
    const env: Env = {
      ...member.env,
      wallMs: () => this.timeMs + this.lateMs,
      monotonicMs: () => member.env.monotonicMs() * SPEED + this.skippedMs,
      setTimer: (delayMs, callback) => member.env.setTimer(delayMs / speed, callback),
    };
    const replaced: Pick<Member, 'env' | 'log'> = {
      env,
      log: (_level, message) => this.logged.push(message),
    };
    const hurried = new Proxy(member, {
      get(target, name) {
        const value = Reflect.get(Object.hasOwn(replaced, name) ? replaced : target, name);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
    this.member = member;
    const open = member.store.openSnapshotSource.bind(member.store);
    member.store.openSnapshotSource = (done) =>
      this.takesSnapshots ? open(done) : done(new Error('no snapshot can be opened'), null);
    const spool = new DirectoryStorage(join(dataDirectory, 'backup-spool'));
    this.#backup = new Backup(hurried, {
      policy: { snapshotIntervalMs: 1_000, retentionMs: Infinity, retentionBytes: Infinity, ...policy },
      openStorage: () => this.storage,
      spool: this.hasFileIds ? spool : Object.assign(spool, { fileId: async () => 'the same' }),
      hasRoomForCopy: () => this.hasRoom,
      roomToGrow: () => Infinity,
    });
    this.stop = async () => {
      await stop();
      speed = 0.1;
      await this.#backup.stop();
    };
  }

  /** Applies an operation one millisecond after the previous one. It may be refused. */
  apply(operation: Operation): Promise<unknown> {
    this.timeMs++;
    return new Promise((resolve) => this.member.propose(operation, 0, Infinity, resolve));
  }

  put(key: string, value = 'v', lease = 0n): Promise<unknown> {
    const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
    return this.apply({ kind: 'put', key: Buffer.from(key), value: Buffer.from(value), lease, ...flags });
  }

  compact(): Promise<unknown> {
    return this.apply({ kind: 'compact', revision: this.member.store.revision });
  }

  /** Makes the store durable and waits for a tick, in which the member releases what it can of its log. */
  async releaseLog(): Promise<void> {
    const { store, env, config } = this.member;
    await promisify(store.flush.bind(store))();
    await new Promise<void>((resolve) => env.setTimer(5 * config.heartbeatMs, resolve));
  }

  metrics(): Record<string, number> {
    const found = new Map<string, number>();
    this.#backup.collect({
      value: (name, value) => found.set(name.replace('quorate_backup_', ''), value),
      histogram() {},
    });
    return Object.fromEntries(found);
  }

  async stream(): Promise<Stream> {
    return (await listStreams(this.storage))[0]!;
  }

  async caughtUp(): Promise<void> {
    this.timeMs++;
    await eventually(() => expect(this.metrics()).toMatchObject({ lag_seconds: 0, has_snapshot: 1 }));
  }

  /** Lets the snapshot interval pass, and waits for the snapshot. */
  async nextSnapshot(): Promise<void> {
    this.timeMs += 1_000;
    await eventually(async () => expect((await this.stream()).snapshots.at(-1)?.timeMs).toBe(this.timeMs));
  }

  /** Waits until the member has gone through its maintenance at least once from start to end. */
  async maintained(): Promise<void> {
    const { listings } = this.storage;
    // One pass makes up to six listings.
    const wanted = listings.length + 12;
    await eventually(() => expect(listings.length).toBeGreaterThan(wanted));
  }

  flipBit(path: string): void {
    const bytes = readFileSync(join(this.source.location, path));
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(join(this.source.location, path), bytes);
  }

  /** Reading a process's memory at address 0 fails with EIO, as a bad sector does. */
  makeUnreadable(path: string): void {
    rmSync(join(this.source.location, path));
    symlinkSync('/proc/self/mem', join(this.source.location, path));
  }

  async restore(
    target: RestoreTarget = { kind: 'latest' },
    options: Partial<BackupRestoreOptions> = {},
    inspect = (_store: Store): void => {},
  ) {
    const dataDirectory = join(this.folder, 'restored');
    const restored = await restoreBackup({
      ...this.source,
      target,
      dataDirectory,
      walDirectory: null,
      name: 'new',
      peerUrls: PEER_URLS,
      initialCluster: [{ name: 'new', peerUrls: PEER_URLS }],
      initialClusterToken: 'restored',
      skipHashCheck: false,
      bumpRevision: 0,
      markCompacted: false,
      warn: (message) => this.warnings.push(message),
      ...options,
    });
    const store = openStore({
      ...OFFLINE_ENV,
      storage: { directory: `${dataDirectory}/store` },
      inThread: true,
    });
    const state = stateOf(store);
    inspect(store);
    await store.close();
    rmSync(dataDirectory, { recursive: true });
    return { ...restored, state };
  }
}
