/**
 * The leader's side of the lease calls between members (`forwarder.ts`):
 *
 * `RENEW`: ids -> the TTL of each in seconds, 0 if unknown, -1 to retry
 * `TIME_TO_LIVE`: an id -> granted seconds and remaining milliseconds, or empty if unknown
 * `TIMES_TO_LIVE`: ids -> those two numbers for each, with -1 seconds if unknown
 *
 * All numbers are 8 bytes. An expired lease answers "retry" until its revocation is applied, then 0
 * (sem-094).
 *
 * The leader first confirms its leadership (`primary.ts`). Each request starts with the caller's term. Among
 * three voters that is confirmation enough, and saves a round trip.
 */

import type { Timer } from '../../env.ts';
import { type LeaseView, RETRY_LATER } from '../../lease/lessor.ts';
import type { ServedMember } from '../../member/views.ts';
import { confirmPrimary, outlivesBacklog, type PrimaryMember } from './primary.ts';

export const RENEW = 'lease-renew-in-term';
/** Only the previous release calls it. */
const TIME_TO_LIVE = 'lease-time-to-live-in-term';
export const TIMES_TO_LIVE = 'lease-times-to-live-in-term';
export const ID_BYTES = 8;
export const VIEW_BYTES = 16;
export const MAX_IDS_PER_CALL = 1_000;
const TERM_BYTES = 8;
/** How long finished renewals wait for those of their call that need a log entry. */
const STRAGGLER_WAIT_MS = 250;

export type CalledMember = PrimaryMember & Pick<ServedMember, 'network' | 'readIndexFor'>;

type AnswerDone = (error: Error | null, response: Uint8Array | null) => void;
/** Whether what the lessor knows of a lease is up to date. */
type IsCurrent = (id: bigint) => boolean;
type Answer = (member: CalledMember, request: Buffer, done: AnswerDone, isCurrent: IsCurrent) => void;

export function withTerm(term: number, request: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(TERM_BYTES + request.length);
  bytes.writeBigInt64BE(BigInt(term));
  bytes.set(request, TERM_BYTES);
  return bytes;
}

export function serveLeaderCalls(member: CalledMember): void {
  serve(member, RENEW, MAX_IDS_PER_CALL, answerRenewals);
  serve(member, TIME_TO_LIVE, 1, answerTimeToLive);
  serve(member, TIMES_TO_LIVE, MAX_IDS_PER_CALL, answerTimesToLive);
}

function serve(member: CalledMember, method: string, maxIds: number, answer: Answer): void {
  member.network.onCall(method, (from, request, done) => {
    const count = (request.length - TERM_BYTES) / ID_BYTES;
    if (!Number.isInteger(count) || count < 1 || count > maxIds) {
      done(new Error(`${method} takes 1 to ${maxIds} ids of 8 bytes`), null);
      return;
    }
    const term = Number(bufferOf(request).readBigInt64BE(0));
    const readIndex = member.lessor.primary ? member.readIndexFor(from, term) : null;
    // Copied because the ids may be used after this turn.
    const ids = Buffer.from(request.subarray(TERM_BYTES));
    const respond = (error: Error | null, onlyLags = false): void => {
      if (error !== null && !onlyLags) done(error, null);
      else answer(member, ids, done, (id) => !onlyLags || outlivesBacklog(member, id));
    };
    const needsNoRound =
      readIndex !== null &&
      (readIndex <= member.appliedIndex || idsOf(ids).every((id) => outlivesBacklog(member, id)));
    if (needsNoRound) respond(null);
    else confirmPrimary(member, method === RENEW ? idsOf(ids) : null, respond);
  });
}

function idsOf(ids: Buffer): bigint[] {
  return Array.from({ length: ids.length / ID_BYTES }, (_, at) => ids.readBigInt64BE(at * ID_BYTES));
}

function answerRenewals(
  { lessor, env }: CalledMember,
  ids: Buffer,
  done: AnswerDone,
  isCurrent: IsCurrent,
): void {
  const answer = Buffer.alloc(ids.length);
  let open = ids.length / ID_BYTES;
  let hasNews = false;
  let timer: Timer | undefined;
  const finish = (): void => {
    open = 0;
    timer?.cancel();
    done(null, answer);
  };
  for (let at = 0; at < ids.length; at += ID_BYTES) {
    answer.writeBigInt64BE(BigInt(RETRY_LATER), at);
    const write = (ttlSec: number): void => {
      if (open === 0) return;
      hasNews ||= ttlSec !== RETRY_LATER;
      answer.writeBigInt64BE(BigInt(ttlSec), at);
      if (--open === 0) finish();
    };
    const id = ids.readBigInt64BE(at);
    if (!isCurrent(id)) write(RETRY_LATER);
    else lessor.renew(id, (refusal, ttlSec) => write(refusal === null ? ttlSec : RETRY_LATER));
  }
  if (open > 0 && hasNews) timer = env.setTimer(STRAGGLER_WAIT_MS, finish);
}

function answerTimeToLive({ lessor }: CalledMember, id: Buffer, done: AnswerDone): void {
  const view = lessor.view(id.readBigInt64BE(0));
  done(null, encodeViews(view === null ? [] : [view]));
}

function answerTimesToLive({ lessor }: CalledMember, ids: Buffer, done: AnswerDone): void {
  done(null, encodeViews(idsOf(ids).map((id) => lessor.view(id))));
}

function encodeViews(views: readonly (LeaseView | null)[]): Buffer {
  const bytes = Buffer.allocUnsafe(views.length * VIEW_BYTES);
  for (const [at, view] of views.entries()) {
    bytes.writeBigInt64BE(BigInt(view?.grantedTtlSec ?? -1), at * VIEW_BYTES);
    bytes.writeBigInt64BE(BigInt(Math.floor(view?.remainingMs ?? 0)), at * VIEW_BYTES + 8);
  }
  return bytes;
}

/** The lease at position `at` of an answer; null if it is unknown. */
export function decodeView(answer: Buffer, at: number, id: bigint): LeaseView | null {
  const grantedTtlSec = Number(answer.readBigInt64BE(at * VIEW_BYTES));
  if (grantedTtlSec < 0) return null;
  return { id, grantedTtlSec, remainingMs: Number(answer.readBigInt64BE(at * VIEW_BYTES + 8)) };
}

export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
