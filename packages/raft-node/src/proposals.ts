/**
 * This node's commands, from `propose` until they are applied here.
 *
 * Batches are numbered and sent in order. When the leader changes, or one does not reach the log, all pending
 * ones are sent again. The system state skips the repeats, so each is applied once, in the order of the
 * calls. A command whose caller has stopped waiting is left out if its batch has never been sent.
 */
import type { Entry, NodeId, RawNode } from '@quorate/raft';
import { BatchBuilder, type BatchHeader, commandsOf, headerOf, withHeader } from './batch.ts';
import { type Clock, RETRY_TICKS } from './clock.ts';
import { RaftNodeError } from './errors.ts';
import type { Request } from './request.ts';
import type { SystemState } from './system-state.ts';

const MIB = 1024 * 1024;
export const MAX_COMMAND_BYTES = 16 * MIB;
/** The most memory that pending commands may take. */
const MAX_PENDING_BYTES = 128 * MIB;
/** The approximate memory of a command's promise. */
const WAITER_BYTES = 128;
/** A batch takes no further command once it has this size. */
const FULL_BATCH_BYTES = MIB / 4;
/** The most bytes that are sent and not yet applied, which bounds the cost of sending them again. */
const WINDOW_BYTES = 8 * MIB;

interface Batch {
  header: BatchHeader;
  data: Buffer;
  /** One for each command. */
  waiters: readonly Request[];
  /** The tick of the last attempt, or null if the batch has never left. */
  sentAt: number | null;
  /** Whether the last attempt is in this node's log. Only a change of leader can lose it then. */
  isLogged: boolean;
}

export class Proposals {
  readonly #node: NodeId;
  readonly #incarnation: number;
  readonly #clock: Clock;
  readonly #builder = new BatchBuilder();
  /** The callers whose commands are in the builder. */
  #waiters: Request[] = [];
  /** Oldest first, with consecutive numbers. */
  readonly #batches: Batch[] = [];
  #sequence = 0;
  #pendingBytes = 0;
  /** How many of the oldest batches have been sent since the last `rewind`. */
  #sentCount = 0;
  #sentBytes = 0;

  constructor(node: NodeId, incarnation: number, clock: Clock) {
    this.#node = node;
    this.#incarnation = incarnation;
    this.#clock = clock;
  }

  /** @throws RaftNodeError if the command is refused */
  checkRoom(command: Uint8Array): void {
    if (command.length > MAX_COMMAND_BYTES) {
      throw new RaftNodeError(
        'INVALID',
        `a command has at most 16 MiB, but this has ${command.length} bytes`,
      );
    }
    if (this.#pendingBytes >= MAX_PENDING_BYTES) {
      throw new RaftNodeError('OVERLOADED', '128 MiB of commands are pending on this node');
    }
  }

  add(command: Uint8Array, request: Request): void {
    this.#waiters.push(request);
    this.#builder.add(command);
    if (this.#builder.bytes >= FULL_BATCH_BYTES) this.#seal();
  }

  /** Offers raft the batches that are due. Those that it refuses stay due. */
  send(raft: RawNode): void {
    this.#seal();
    while (this.#sentCount < this.#batches.length && this.#sentBytes < WINDOW_BYTES) {
      const batch = this.#batches[this.#sentCount]!;
      if (batch.sentAt === null) this.#withdrawSettled(batch);
      if (this.#sentCount === 0 && !batch.header.isOldest) {
        batch.header = { ...batch.header, isOldest: true };
        batch.data = withHeader(batch.data, batch.header);
      }
      if (!raft.propose(batch.data).accepted) return;
      if (batch.sentAt === null) for (const waiter of batch.waiters) waiter.mayTakeEffect = true;
      batch.sentAt = this.#clock.now;
      batch.isLogged = false;
      this.#sentCount += 1;
      this.#sentBytes += batch.data.length;
    }
  }

  /** Makes every pending batch due again. */
  rewind(): void {
    this.#sentCount = 0;
    this.#sentBytes = 0;
  }

  onLogged(entries: readonly Entry[]): void {
    if (this.#sentCount === 0) return;
    for (const entry of entries) {
      const batch = this.#find(headerOf(entry));
      if (batch !== undefined) batch.isLogged = true;
    }
  }

  /** The system state has skipped this batch, so its place in the log is worth nothing. */
  onSkipped(header: BatchHeader): void {
    const batch = this.#find(header);
    if (batch !== undefined) batch.isLogged = false;
  }

  /** The callers of a batch, one for each command, if they wait on this node. */
  waitersOf(header: BatchHeader): readonly Request[] | undefined {
    return this.#find(header)?.waiters;
  }

  onApplied(header: BatchHeader): void {
    if (this.#find(header) !== undefined) this.#dropOldest(null);
  }

  /** Fails the batches that were applied before a snapshot which this node has restored. */
  onRestored(system: SystemState): void {
    const last = system.lastSequence(this.#node, this.#incarnation);
    while (Number.isFinite(last) && this.#batches.length > 0 && this.#batches[0]!.header.sequence <= last) {
      this.#dropOldest(
        new RaftNodeError('RESULT_LOST', 'the command was applied, but its result is unknown'),
      );
    }
  }

  tick(): void {
    const { now } = this.#clock;
    this.#seal();
    for (const { waiters } of this.#batches) for (const waiter of waiters) waiter.tick();
    while (this.#batches[0]?.waiters.every(({ isSettled }) => isSettled)) this.#dropOldest(null);
    // Much data takes longer to arrive, and sending it again too soon would slow it down further.
    const waitTicks = RETRY_TICKS + this.#sentBytes / FULL_BATCH_BYTES;
    const isLost = ({ isLogged, sentAt }: Batch): boolean => !isLogged && now - sentAt! > waitTicks;
    if (this.#batches.slice(0, this.#sentCount).some(isLost)) this.rewind();
  }

  rejectAll(error: RaftNodeError): void {
    this.#seal();
    while (this.#batches.length > 0) this.#dropOldest(error);
  }

  #seal(): void {
    if (this.#waiters.length === 0) return;
    const header: BatchHeader = {
      node: this.#node,
      incarnation: this.#incarnation,
      sequence: ++this.#sequence,
      isOldest: this.#batches.length === 0,
    };
    const data = this.#builder.finish(header);
    const batch: Batch = { header, data, waiters: this.#waiters, sentAt: null, isLogged: false };
    this.#waiters = [];
    this.#batches.push(batch);
    this.#pendingBytes += memoryOf(batch);
  }

  #withdrawSettled(batch: Batch): void {
    if (!batch.waiters.some(({ isSettled }) => isSettled)) return;
    this.#pendingBytes -= memoryOf(batch);
    // The builder is empty, since `send` has sealed it.
    for (const [at, command] of commandsOf(batch).entries()) {
      if (!batch.waiters[at]!.isSettled) this.#builder.add(command);
    }
    batch.data = this.#builder.finish(batch.header);
    batch.waiters = batch.waiters.filter(({ isSettled }) => !isSettled);
    this.#pendingBytes += memoryOf(batch);
  }

  #find(header: BatchHeader | null): Batch | undefined {
    if (header?.node !== this.#node || header.incarnation !== this.#incarnation) return undefined;
    const position = header.sequence - (this.#sequence - this.#batches.length + 1);
    return position < 0 ? undefined : this.#batches[position];
  }

  #dropOldest(error: RaftNodeError | null): void {
    const batch = this.#batches.shift()!;
    this.#pendingBytes -= memoryOf(batch);
    if (this.#sentCount > 0) {
      this.#sentCount -= 1;
      this.#sentBytes -= batch.data.length;
    }
    if (error !== null) for (const waiter of batch.waiters) waiter.reject(error);
  }
}

function memoryOf({ data, waiters }: Batch): number {
  return data.length + waiters.length * WAITER_BYTES;
}
