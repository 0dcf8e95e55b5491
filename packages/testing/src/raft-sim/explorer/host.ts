/**
 * One real node with a disk. As in the server, writes end in order, and a new commit index is saved only with
 * the next one. Unlike `../sim-node.ts` it draws nothing, and keeps no history that would tell states apart.
 */
import * as raft from '@quorate/raft';
import type { Rules } from '@quorate/raft/testing';
import { requestData } from '../request.ts';
import type { Core } from './checkpoint.ts';

/** What a step lets others see. */
export interface Output {
  readonly sent: raft.Message[];
  /** No key may ever have two values: `leader of term 2` is node `1`, or `committed 5` is of term `2`. */
  readonly facts: [key: string, value: string][];
  /** The index of a read that has ended; infinite if it was given up. */
  readIndex?: number;
}

export interface Setup {
  readonly core: Core;
  readonly rules: Partial<Rules>;
  readonly conf: raft.ConfState;
  readonly options: Partial<raft.RaftConfig>;
}

const NO_DATA = new Uint8Array(0);

export class Host {
  // Public fields are part of a checkpoint.
  readonly id: bigint;
  readonly disk: raft.MemoryStorage;
  node!: raft.RawNode;
  starts = 0;
  writes: (Pick<raft.Ready, 'snapshot' | 'entries' | 'hardState'> & {
    sequence: number;
    after: raft.Message[];
  })[] = [];
  unsaved: raft.HardState | null = null;
  toApply: raft.Entry[] = [];
  readonly #setup: Setup;
  #output!: Output;

  readonly #actions: Record<string, (other: bigint, serial: number) => unknown> = {
    sync: () => this.#sync(),
    apply: () => this.#apply(true),
    crash: () => this.#start(),
    compact: () => this.#compact(),
    propose: (_, serial) => this.node.propose(requestData(serial, 4)),
    read: () => this.node.readIndex(1n).accepted || this.#giveUpRead(),
    campaign: () => this.node.campaign(),
    tick: () => this.node.role === 'leader' && this.node.tick(),
    transfer: (id) => this.node.transferLeadership(id),
    unreachable: (id) => this.node.reportUnreachable(id),
    'snapshot-failed': (id) => this.node.reportSnapshot(id, 'failed'),
    add: (id) => this.#change({ kind: 'add-voter', id }),
    remove: (id) => this.#change({ kind: 'remove-node', id }),
  };

  constructor(id: bigint, setup: Setup) {
    this.id = id;
    this.#setup = setup;
    this.disk = new setup.core.MemoryStorage();
    this.disk.installSnapshot({ meta: { index: 1, term: 1, conf: setup.conf }, data: NO_DATA });
    this.disk.setHardState({ term: 1, vote: 0n, commit: 1 });
    this.#start();
  }

  /** @param input a message, or an action such as `transfer:2`. `serial` tells one proposal from another. */
  take(input: raft.Message | string, serial: number): Output {
    this.#output = { sent: [], facts: [] };
    if (typeof input === 'string') {
      const [verb, other = '0'] = input.split(':');
      this.#actions[verb!]!(BigInt(other), serial);
    } else {
      // A node that still hears its leader would ignore a request for its vote, which is the same as a loss.
      const asks = input.type === raft.MessageType.vote || input.type === raft.MessageType.preVote;
      if (asks && input.term > this.node.term) this.node.forgetLeader();
      // Raft tells snapshots apart by identity, and a real network never delivers the same object twice.
      this.node.step({ ...input, snapshot: input.snapshot && { ...input.snapshot } });
    }
    while (this.node.hasReady()) this.#perform(this.node.ready());
    return this.#output;
  }

  /** What a leader believes of its peers, and what a restart would find. `terms` begin at index `base`. */
  view() {
    const { disk, node } = this;
    const { term, commit } = disk.initialState().hardState;
    const base = disk.firstIndex() - 1;
    const terms = Array.from({ length: disk.lastIndex() - base + 1 }, (_, at) => disk.term(base + at));
    const end = { index: disk.lastIndex(), term: terms.at(-1)! };
    const others = node.status().progress.filter(({ id }) => id !== this.id);
    const peers = others.map(({ id, match }) => ({ id, match, readIndex: node.readIndexFor(id, node.term) }));
    return { term: node.term, peers, disk: { term, base, terms, end, conf: this.#confAt(commit) } };
  }

  #confAt(index: number): raft.ConfState {
    const { disk } = this;
    return (index < disk.firstIndex() ? [] : disk.entries(disk.firstIndex(), index + 1, Infinity))
      .filter(({ type }) => type === raft.EntryType.confChange)
      .reduce(
        (conf, { data }) => raft.changeConf(conf, raft.decodeConfChange(data)),
        disk.initialState().conf,
      );
  }

  #start(): void {
    const { core, rules, options } = this.#setup;
    const starts = this.starts++;
    const config = { id: this.id, storage: this.disk, random: (bound: number) => starts % bound };
    this.node = core.createMutant({ ...config, earlyCommit: true, earlyApply: true, ...options }, rules);
    [this.writes, this.unsaved, this.toApply] = [[], null, []];
  }

  #perform(ready: raft.Ready): void {
    const { sequence, snapshot, entries, hardState } = ready;
    const { sent, facts } = this.#output;
    sent.push(...ready.messages);
    this.unsaved = hardState ?? this.unsaved;
    if (ready.mustSync) {
      this.writes.push({ sequence, snapshot, entries, hardState: this.unsaved, after: [] });
      this.unsaved = null;
    }
    const last = this.writes.at(-1);
    (last?.after ?? sent).push(...ready.messagesAfterPersist);
    if (last === undefined) this.node.persisted(sequence);
    else last.sequence = sequence;

    for (const { index } of ready.readStates) this.#output.readIndex = index;
    if (ready.droppedReads.length > 0) this.#giveUpRead();
    if (ready.softState?.role === 'leader') facts.push([`leader of term ${this.node.term}`, `${this.id}`]);
    for (const { index, term, data } of entries)
      facts.push([`entry ${index}/${term}`, `[${data}] after term ${this.#termAt(index - 1)}`]);
    for (let index = this.node.status().firstIndex - 1; index <= (hardState?.commit ?? 0); index++)
      facts.push([`committed ${index}`, `${this.#termAt(index)}`]);
    for (const { index, term } of ready.committedEntries) facts.push([`committed ${index}`, `${term}`]);
    this.toApply = [...(snapshot === null ? this.toApply : []), ...ready.committedEntries];
    this.#apply(false);
  }

  #termAt(index: number): number {
    const incoming = this.writes.findLast(({ snapshot }) => snapshot?.meta.index === index)?.snapshot;
    return this.node.entries(index, index + 1, 0)[0]?.term ?? incoming?.meta.term ?? this.disk.term(index);
  }

  #sync(): void {
    const write = this.writes.shift();
    if (write === undefined) return;
    if (write.snapshot !== null) this.disk.installSnapshot(write.snapshot);
    this.disk.append(write.entries);
    if (write.hardState !== null) this.disk.setHardState(write.hardState);
    this.#output.sent.push(...write.after);
    this.node.persisted(write.sequence);
    if (write.snapshot !== null) this.node.applied(write.snapshot.meta.index);
  }

  /** A change of members waits for the action `apply`. Other entries are applied as soon as they can be. */
  #apply(mayChange: boolean): void {
    for (let entry = this.toApply[0]; entry !== undefined; entry = this.toApply[0], mayChange = false) {
      if (entry.type === raft.EntryType.confChange) {
        if (!mayChange) return;
        this.node.applyConfChange(entry);
      }
      this.node.applied(this.toApply.shift()!.index);
    }
  }

  /** A store is never ahead of the log on disk (decision 0026). */
  #compact(): void {
    const { applied, persistedIndex } = this.node.status();
    const index = Math.max(this.disk.firstIndex() - 1, Math.min(applied, persistedIndex));
    const meta = { index, term: this.disk.term(index), conf: this.#confAt(index) };
    this.disk.saveSnapshot({ meta, data: NO_DATA });
    this.disk.compact(index);
    this.node.evict(index);
  }

  #change(step: raft.ConfChangeStep): void {
    this.node.proposeConfChange({ transition: 'auto', steps: [step], context: NO_DATA });
  }

  #giveUpRead(): void {
    this.#output.readIndex = Infinity;
  }
}
