/** Proposes the step of a queue. `../../apply/queue.ts` runs it. */
import { MAX_TAKEN } from '@quorate/client/internal';
import type { UnaryCall } from '@quorate/grpc-server';
import { type QueueStep, RunResponse } from '@quorate/proto';
import type { ServedMember } from '../../member/views.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, proposeFor } from '../unary.ts';

/** About so many keys of each item repeat the prefix. */
const KEYS_PER_ITEM = 4;

export function proposeQueueStep(
  member: ServedMember,
  header: ResponseHeader,
  call: UnaryCall,
  root: Uint8Array,
  asked: QueueStep,
  encodedBytes: number,
): void {
  const { pushes, settlements, take } = asked;
  // The call counts as a transaction with those keys would.
  const items = pushes.length + settlements.length + Math.min(take?.limit ?? 0, MAX_TAKEN);
  const bytes = encodedBytes + KEYS_PER_ITEM * items * root.length;
  const ttlSec = BigInt(member.limits.minLeaseTtlSec);
  const step = take?.lease === 0n && take.ttlSec < ttlSec ? { ...asked, take: { ...take, ttlSec } } : asked;
  proposeFor(member, call, { kind: 'queue', root, step }, bytes, (error, outcome) => {
    if (error !== null) return fail(call, error);
    if (outcome?.kind !== 'queue') throw new Error('the step of a queue gave another outcome');
    const { revision, refusal, result } = outcome;
    call.reply(RunResponse.encode({ header: header.encode(revision), refusal, queue: result }));
  });
}
