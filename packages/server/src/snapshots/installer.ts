/**
 * Installs a snapshot that `receiver.ts` has received in full.
 *
 *   1. `deliver` gives raft the snapshot message. If raft ignores it as outdated, the content is discarded.
 *   2. Otherwise the driver pauses and `install` runs: write the intent file, replace the store, restart the
 *      WAL after the snapshot, remove the intent file.
 *
 * The store goes first because the old WAL is needed for as long as a crash could leave the old store.
 * `install-intent.ts` describes recovery from a crash between the steps.
 */

import type { Store } from '@quorate/mvcc';
import type { Message, Snapshot, SnapshotMeta } from '@quorate/raft';
import type { Disk } from '@quorate/wal';
import { Listeners } from '../concurrency/listeners.ts';
import type { MemberConfig } from '../config/member-config.ts';
import type { Env } from '../env.ts';
import type { Done } from '../errors.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import type { Network } from '../transport/network.ts';
import { clearIntent, writeIntent } from './install-intent.ts';
import { type ReceivedSnapshot, SnapshotReceiver } from './receiver.ts';

interface InstallingMember {
  readonly config: MemberConfig;
  readonly env: Env;
  readonly store: Store;
  readonly network: Network;
  readonly ended: boolean;
  abort(error: Error): void;
}

/** What the installer needs of the consensus driver. */
interface Raft {
  readonly term: number;
  readonly committedIndex: number;
  step(message: Message): void;
  stepNow(message: Message): boolean;
  applied(index: number): void;
}

interface InstallerWorld {
  readonly disk: Disk;
  readonly failpoint: Failpoint;
}

export class SnapshotInstaller {
  /** Fires when the store holds the snapshot, while the WAL is still the old one. */
  readonly storeReplaced = new Listeners<SnapshotMeta>();
  /** Fires when the installation is complete and durable. */
  readonly installed = new Listeners<SnapshotMeta>();
  readonly #member: InstallingMember;
  readonly #driver: Raft;
  readonly #world: InstallerWorld;
  readonly #receiver: SnapshotReceiver;
  /** The snapshot that raft is deciding on. */
  #offered: (ReceivedSnapshot & { readonly done: Done }) | null = null;
  #isInstalling = false;

  constructor(member: InstallingMember, driver: Raft, world: InstallerWorld) {
    this.#member = member;
    this.#driver = driver;
    this.#world = world;
    this.#receiver = new SnapshotReceiver(member.store, member.env.log, this);
  }

  get isInstalling(): boolean {
    return this.#isInstalling;
  }

  /** Starts accepting snapshots from peers. */
  listen(): void {
    this.#member.network.onSnapshot((...transfer) => this.#receiver.receive(...transfer));
  }

  close(): void {
    this.#receiver.close();
  }

  /** Whether raft might accept a snapshot at `index` from the leader of `term`. */
  wants(index: number, term: number): boolean {
    return index > this.#driver.committedIndex && term >= this.#driver.term;
  }

  /** Gives raft the message of an unwanted snapshot, so that the sender still gets a response. */
  step(message: Message): void {
    this.#driver.step(message);
  }

  /** @param done called with null once the snapshot is installed or has turned out to be outdated */
  deliver(received: ReceivedSnapshot, done: Done): void {
    this.#offered = { ...received, done };
    const stepped = this.#driver.stepNow(received.message);
    if (this.#offered === null) return; // `install` took it.
    this.#offered = null;
    received.sink.abort();
    done(stepped ? null : new Error('the member cannot take a snapshot now'));
  }

  /** Installs the snapshot that raft accepted. The apply loop must be empty. Any failure is fatal. */
  install(snapshot: Snapshot, restartLog: (onDurable: () => void) => void): void {
    if (this.#offered?.snapshot !== snapshot) throw new Error('raft accepted a snapshot without content');
    const { sink, done } = this.#offered;
    const { meta } = snapshot;
    const { store, config } = this.#member;
    const { disk, failpoint } = this.#world;
    this.#offered = null;
    this.#isInstalling = true;
    failpoint('installBeforeIntent');
    writeIntent(disk, config.dataDirectory, { index: meta.index, term: meta.term });
    failpoint('installBeforeStore');
    store.install(sink, (error) => {
      if (this.#member.ended) return;
      try {
        if (error !== null) throw error;
        failpoint('installBeforeLog');
        if (store.appliedIndex !== meta.index) throw new Error('the installed snapshot has the wrong index');
        this.storeReplaced.emit(meta);
        restartLog(() => this.#finish(meta, done));
      } catch (failure) {
        this.#member.abort(failure as Error);
        done(failure as Error);
      }
    });
  }

  #finish(meta: SnapshotMeta, done: Done): void {
    this.#world.failpoint('installAfterLog');
    clearIntent(this.#world.disk, this.#member.config.dataDirectory);
    this.#isInstalling = false;
    this.installed.emit(meta);
    this.#driver.applied(meta.index);
    done(null);
  }
}
