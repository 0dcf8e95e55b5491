/**
 * Makes large answers wait for memory, and for their clients to read. A burst is admitted before any of it is
 * answered, and the store is faster than the network, so the transport alone cannot bound them.
 *
 * Only reading tells an answer's size, so each read begins at once. If it then has to wait, it is dropped,
 * and holds neither memory nor history. It is read again later, which is as linearizable.
 */
import type { ErrorCode } from '@quorate/proto';
import { type Reservation, SMALL_BYTES, sizeClassOf, type Waiter } from '@quorate/runtime';
import { CALL_BYTES } from '../config/memory.ts';
import { DomainError, type Done } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';
import { ownerOf } from './auth/authorized-call.ts';

/** A read fails with this when it has to wait. Whoever gets it does nothing, since `retry` will follow. */
export const NO_ROOM = new Error('the answer has to wait for memory');

/**
 * The unread responses may be those of other clients, or the same bytes counted many times. So while they
 * fill their account, answers of each class of size still go on at 25 MB a second.
 */
const PACE_BYTES_PER_MS = 25_000;
const PACE_BURST_MS = 10;

export interface AnsweredCall {
  readonly peer: string;
  readonly cancelled: boolean;
  readonly isBackedUp?: boolean;
}

type Host = Pick<ServedMember, 'memory' | 'env' | 'ended' | 'leader' | 'limits'>;

export class Answers {
  readonly member: Host;
  /** For each class of size, the time until which the answers so far have used up the pace. */
  readonly #pacedUntilMs: number[] = [];

  constructor(member: Host) {
    this.member = member;
  }

  /** Whether an answer that is ready in this turn may go out without a reservation. */
  isClear(call: AnsweredCall): boolean {
    const { reads, responses } = this.member.memory;
    return reads.waiterCount === 0 && call.isBackedUp !== true && !responses.isFull;
  }

  /** Runs `task` again each time that it has failed with `NO_ROOM`, once there is room. */
  async withRoom<Result>(
    call: AnsweredCall,
    task: (room: Room) => Promise<Result>,
    options?: RoomOptions,
  ): Promise<Result> {
    let retry: Done;
    const room = new Room(this, call, (error) => retry(error), options);
    try {
      for (;;) {
        const problem = new Promise<Error | null>((resolve) => (retry = resolve));
        try {
          return await task(room);
        } catch (error) {
          const failure = error === NO_ROOM ? await problem : error;
          if (failure !== null) throw failure;
        }
      }
    } finally {
      room.release();
    }
  }

  /** Whether a call can go on, be it only to fail. */
  maySend(call: AnsweredCall, bytes: number): boolean {
    const { ended, env, memory } = this.member;
    if (call.cancelled || ended) return true;
    if (call.isBackedUp === true) return false;
    const untilMs = this.#pacedUntilMs[sizeClassOf(bytes)] ?? 0;
    return untilMs <= env.monotonicMs() + PACE_BURST_MS || !memory.responses.isFull;
  }

  /** Counts an answer that has been let through. */
  pace(call: AnsweredCall, bytes: number): void {
    const { env, memory } = this.member;
    if (call.cancelled || !memory.responses.isFull) return;
    const sizeClass = sizeClassOf(bytes);
    const fromMs = Math.max(this.#pacedUntilMs[sizeClass] ?? 0, env.monotonicMs());
    this.#pacedUntilMs[sizeClass] = fromMs + bytes / PACE_BYTES_PER_MS;
  }
}

export interface RoomOptions {
  /** Writes have an account of their own, because they hold it while they wait for a quorum. */
  readonly account?: 'reads' | 'write_results';
  /** The size of the request, which is held while the call waits. */
  readonly requestBytes?: number;
}

/** The memory of one call's answer, from when its size is known until the transport has it. */
export class Room implements Waiter {
  readonly #answers: Answers;
  readonly #call: AnsweredCall;
  readonly #retry: Done;
  readonly #options: RoomOptions;
  #answer: Reservation | null = null;
  #request: Reservation | null = null;
  #wantedBytes = 0;
  #waitingSinceMs = 0;

  /** @param retry is called after each failed `claim`: with null once there is room, or with an error */
  constructor(answers: Answers, call: AnsweredCall, retry: Done, options: RoomOptions = {}) {
    this.#answers = answers;
    this.#call = call;
    this.#retry = retry;
    this.#options = options;
  }

  get peer(): string {
    return this.#call.peer;
  }

  /** Returns whether the answer may have this size now. If not, the caller drops what it has read. */
  claim(bytes: number): boolean {
    const heldBytes = this.#answer?.bytes ?? 0;
    if (bytes < SMALL_BYTES || bytes <= heldBytes) return true;
    const { account = 'reads', requestBytes = 0 } = this.#options;
    const { memory, env } = this.#answers.member;
    const owner = ownerOf(this.#call);
    this.#answer ??= memory[account].open(owner);
    // Doubling bounds how often an answer that outgrows its guess is read again.
    this.#wantedBytes = Math.max(Math.ceil(bytes), 2 * heldBytes);
    if (this.#answer.resizeOrWait(this.#wantedBytes, this)) {
      this.#answers.pace(this.#call, this.#wantedBytes - heldBytes);
      return true;
    }
    this.#waitingSinceMs = env.monotonicMs();
    if (requestBytes < CALL_BYTES) return false;
    this.#request = memory.waiting_calls.tryReserve(owner, requestBytes);
    if (this.#request === null) this.#fail('TOO_MANY_REQUESTS');
    return false;
  }

  /** This is `claim` as the store's `onLarge`. @throws NO_ROOM */
  readonly onLarge = (bytes: number): void => {
    if (!this.claim(bytes)) throw NO_ROOM;
  };

  isReady(): boolean {
    return this.#answers.maySend(this.#call, this.#wantedBytes);
  }

  granted(): void {
    this.#request?.release();
    const { leader, env, limits } = this.#answers.member;
    const isLate = env.monotonicMs() - this.#waitingSinceMs > limits.requestTimeoutMs;
    // Without a leader, each write would wait for the timeouts of all before it, and might take effect then.
    if (isLate && leader === 0n && this.#options.account === 'write_results') this.#fail('REQUEST_TIMED_OUT');
    else {
      this.#answers.pace(this.#call, this.#wantedBytes);
      this.#retry(null);
    }
  }

  #fail(code: ErrorCode): void {
    this.release();
    this.#retry(new DomainError(code));
  }

  release(): void {
    this.#answer?.release();
  }
}
