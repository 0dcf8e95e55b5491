/**
 * Makes the lists of one connection wait for each other, and for their client to read.
 *
 * The transport admits a whole burst before any of it is answered. If all of it ran, it would fill the memory
 * that reads share, and then that of unread responses. The lists of other clients would wait for both.
 *
 * Only reading tells a list's size, so each one begins at once. If it then has to wait, it is dropped, and so
 * holds neither memory nor history. It is read again later, which is as linearizable.
 */

import type { UnaryCall } from '@quorate/grpc-server';
import type { Callback, PageOptions } from '@quorate/mvcc';
import type { WorkQueue } from '@quorate/runtime';
import type { RangeOperation } from '../../apply/operations.ts';
import type { ServedMember } from '../../member/views.ts';
import { whenAdmitted } from '../read-context.ts';

/** A line starts no further list while its running ones are expected to take this much. */
const WINDOW_BYTES = 16 * 1024 * 1024;
/** How often paused lines check whether their client has read. */
const POLL_MS = 10;
const DROPPED = new Error('the list has to wait');

interface List {
  readonly call: UnaryCall;
  readonly bytes: number;
  restart(): void;
}

/** The lists of one connection whose sizes are within a factor of four. So short ones pass long ones. */
interface Line {
  readonly name: string;
  /** Oldest first. */
  readonly waiting: Set<List>;
  runningBytes: number;
  isScheduled: boolean;
  /** Higher for a line that was made, or has started a list, more recently. */
  turn: number;
}

export class ListLines {
  readonly #member: ServedMember;
  readonly #scans: WorkQueue;
  readonly #lines = new Map<string, Line>();
  /** Those that wait for their client to read, by its address. */
  readonly #paused = new Map<string, Line[]>();
  #turns = 0;

  constructor(member: ServedMember, scans: WorkQueue) {
    this.#member = member;
    this.#scans = scans;
  }

  /** Calls `read` now, and perhaps once more later. `done` should answer the call. */
  run<T>(
    call: UnaryCall,
    { limit }: RangeOperation,
    read: (done: Callback<T>, onLarge?: PageOptions['onLarge'], defersOnLarge?: boolean) => void,
    done: Callback<T>,
  ): void {
    let line: Line | null = null;
    let bytes = 0;
    const onEnd: Callback<T> = (error, result) => {
      if (error === DROPPED) return;
      done(error, result);
      if (line === null) return;
      line.runningBytes -= bytes;
      this.#schedule(line);
    };
    const onLarge = (expectedBytes: number): void => {
      // One record passes lists, as a get does. The connections of a Unix socket cannot be told apart.
      if (line !== null || limit === 1 || call.peer === 'local') return;
      bytes = Math.ceil(expectedBytes);
      line = this.#lineOf(`${call.peer} ${Math.floor(Math.log2(bytes) / 2)}`);
      if (line.waiting.size === 0 && line.runningBytes < WINDOW_BYTES && !this.#mustPause(call)) {
        line.runningBytes += bytes;
        return;
      }
      const context = { member: this.#member, scans: this.#scans, call };
      const restart = () => whenAdmitted(context, onEnd, () => read(onEnd));
      this.#wait(line, { call, bytes, restart });
      throw DROPPED;
    };
    // With nothing to wait for, its size matters only if it runs on beside later lists. Guessing it takes
    // time.
    read(onEnd, onLarge, this.#lines.size === 0 && call.isBackedUp !== true);
  }

  #lineOf(name: string): Line {
    let line = this.#lines.get(name);
    if (line === undefined) {
      line = { name, waiting: new Set(), runningBytes: 0, isScheduled: false, turn: this.#turns++ };
      this.#lines.set(name, line);
    }
    return line;
  }

  #wait(line: Line, list: List): void {
    line.waiting.add(list);
    // It then fails at once.
    list.call.onCancel(() => this.#start(line, list));
    this.#schedule(line);
  }

  #start(line: Line, list: List): void {
    if (!line.waiting.delete(list)) return;
    line.runningBytes += list.bytes;
    line.turn = this.#turns++;
    list.restart();
  }

  #schedule(line: Line): void {
    if (line.isScheduled) return;
    if (line.waiting.size > 0) {
      line.isScheduled = true;
      this.#member.env.afterPoll(() => this.#advance(line));
    } else if (line.runningBytes === 0) this.#lines.delete(line.name);
  }

  #advance(line: Line, hasPaused = false): void {
    let mayPass = hasPaused;
    for (const oldest of line.waiting) {
      if (line.runningBytes >= WINDOW_BYTES) break;
      if (this.#mustPause(oldest.call) && !this.#member.ended) {
        this.#pause(line, oldest.call.peer);
        return;
      }
      // Behind a proxy, the client that does not read may have sent all the lists but the newest.
      if (mayPass) this.#start(line, [...line.waiting].at(-1)!);
      mayPass = false;
      this.#start(line, oldest);
    }
    line.isScheduled = false;
    if (line.waiting.size === 0) this.#schedule(line);
  }

  /** Room goes to paused lines first. Otherwise other lists could take all of it between two polls. */
  #mustPause(call: UnaryCall): boolean {
    return call.isBackedUp === true || this.#paused.has(call.peer);
  }

  #pause(line: Line, peer: string): void {
    const lines = this.#paused.get(peer) ?? [];
    lines.push(line);
    if (lines.length > 1) return;
    this.#paused.set(peer, lines);
    this.#member.env.setTimer(POLL_MS, () => {
      this.#paused.delete(peer);
      for (const next of lines.sort((a, b) => a.turn - b.turn)) this.#advance(next, true);
    });
  }
}
