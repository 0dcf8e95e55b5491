/**
 * Writes a line of JSON for each call that an auditor asks about. No call waits for it: lines that find no
 * room or no disk are counted, and the next one that is written says how many are missing.
 */
import type { Reservation } from '@quorate/runtime';
import { printable } from '../logging/printable.ts';
import { ThrottledLog } from '../logging/throttled-log.ts';
import type { ServedMember } from '../member/views.ts';
import type { BegunCall, CallObserver, EndedCall } from '../services/activity/observed-calls.ts';
import { isDenial, kindOf, outcomeOf, subjectOf } from './audit-line.ts';

/** Adds text to the end of the log. If it fails, nothing was added. */
export type Append = (text: string) => Promise<void>;

type AuditedMember = Pick<ServedMember, 'env' | 'memory'>;

/** Lines are collected for so long, since each write opens the file. */
const BATCH_MS = 20;
const RETRY_MS = 1_000;
const WARNING_INTERVAL_MS = 10_000;
/** How long a member that stops waits for the file. */
const CLOSE_TIMEOUT_MS = 2_000;
/** A line is held as a string and then as bytes. */
const BYTES_PER_CHARACTER = 3;

export class AuditLog implements CallObserver {
  /** After a change, the log must be added to the observers anew. */
  seesReads: boolean;
  /** The lines that are missing, since the start. */
  lostTotal = 0;
  readonly #member: AuditedMember;
  readonly #append: Append;
  readonly #warnings: ThrottledLog;
  /** It covers the lines that wait and those that are being written. */
  readonly #held: Reservation;
  #lines: string[] = [];
  /** How many lines were lost before those that wait, and how many after them. */
  #lostBefore = 0;
  #lostAfter = 0;
  #hasFailed = false;
  #isScheduled = false;
  #writing: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(member: AuditedMember, append: Append, seesReads: boolean) {
    this.seesReads = seesReads;
    this.#member = member;
    this.#append = append;
    this.#warnings = new ThrottledLog(member.env, WARNING_INTERVAL_MS);
    this.#held = member.memory.audit_log.open('');
  }

  begin(call: BegunCall): (end: EndedCall) => void {
    const { path } = call;
    const kind = kindOf(call);
    // Any call may be denied.
    const subject = subjectOf(call);
    return (end) => {
      const isDenied = isDenial(end);
      if (kind === 'read' && !isDenied && !this.seesReads) return;
      const author = { user: printable(end.user), address: printable(end.peer) };
      const head = { kind: isDenied ? 'denial' : kind, method: printable(path), ...author };
      this.#add(this.#lineOf({ ...head, ...subject, ...outcomeOf(path, end) }));
    };
  }

  /** Writes what is left, unless the file hangs. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#member.env.setTimer(CLOSE_TIMEOUT_MS, resolve);
    await Promise.race([this.#writing.then(() => this.#write()), promise]);
    timer.cancel();
  }

  #lineOf(fields: object): string {
    return `${JSON.stringify({ ts: new Date(this.#member.env.wallMs()).toISOString(), ...fields })}\n`;
  }

  #add(line: string): void {
    // After a loss, a shorter line that still fits would hide where the gap is.
    if (this.#lostAfter === 0 && this.#held.tryResize(this.#held.bytes + BYTES_PER_CHARACTER * line.length))
      this.#lines.push(line);
    else {
      this.#lostAfter++;
      this.#noteLoss(1, 'the file is written more slowly than calls arrive');
    }
    this.#schedule();
  }

  #noteLoss(lines: number, reason: string): void {
    this.lostTotal += lines;
    this.#warnings.log('lost', 'warn', 'lines of the audit log were lost', {
      total: this.lostTotal,
      reason,
    });
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    this.#member.env.setTimer(this.#hasFailed ? RETRY_MS : BATCH_MS, () => {
      if (this.#isClosed) return;
      this.#writing = this.#write().then(() => {
        this.#isScheduled = false;
        if (this.#lines.length + this.#lostBefore + this.#lostAfter > 0) this.#schedule();
      });
    });
  }

  async #write(): Promise<void> {
    const [lines, before, after, bytes] = [this.#lines, this.#lostBefore, this.#lostAfter, this.#held.bytes];
    this.#lines = [];
    this.#lostBefore = this.#lostAfter = 0;
    const notice = (lost: number): string => (lost === 0 ? '' : this.#lineOf({ kind: 'lost', lines: lost }));
    const text = notice(before) + lines.join('') + notice(after);
    if (text === '') return;
    try {
      await this.#append(text);
      this.#hasFailed = false;
    } catch (error) {
      this.#hasFailed = true;
      this.#lostBefore = before + lines.length + after;
      this.#noteLoss(lines.length, (error as Error).message);
    }
    this.#held.resize(this.#held.bytes - bytes);
  }
}
