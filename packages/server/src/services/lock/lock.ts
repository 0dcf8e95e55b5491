/** The Lock service, for clients without a lock recipe of their own. See `lock-queue.ts`. */

import type { UnaryCall } from '@quorate/grpc-server';
import { type LockRequest, LockResponse, services, type UnlockRequest, UnlockResponse } from '@quorate/proto';
import { waitingCallerOf } from '../auth/authorized-call.ts';
import type { ResponseHeader } from '../header.ts';
import { proposeFor, type Route, unaryRoute } from '../unary.ts';
import { failUnknown, refuseUnknown } from './errors.ts';
import type { LockQueue } from './lock-queue.ts';
import { deleteStep } from './operations.ts';

const EMPTY = new Uint8Array(0);

export function lockHandlers(queue: LockQueue, header: ResponseHeader): Route[] {
  const { member } = queue;
  const { Lock, Unlock } = services['v3lockpb.Lock'];

  function lock({ name, lease }: LockRequest, call: UnaryCall, encodedBytes: number): void {
    const request = {
      // A view would keep the whole request, with any unknown fields, for as long as the call waits.
      name: new Uint8Array(name),
      lease,
      value: EMPTY,
      replacesValue: false,
      lostCode: 'SESSION_EXPIRED',
      encodedBytes,
      caller: waitingCallerOf(call),
      peer: call.peer,
    } as const;
    queue.acquire(request, call, (error, head) => {
      if (error !== null) failUnknown(call, error);
      else call.reply(LockResponse.encode({ header: header.encode(head!.revision), key: head!.key }));
    });
  }

  /** Unlocking a missing key succeeds (sem-202). */
  function unlock({ key }: UnlockRequest, call: UnaryCall, encodedBytes: number): void {
    if (key.length === 0) {
      refuseUnknown(call, 'EMPTY_KEY');
      return;
    }
    proposeFor(member, call, deleteStep(key), encodedBytes, (error, outcome) => {
      if (error !== null) failUnknown(call, error);
      else if (outcome?.kind !== 'delete-range') throw new Error('a deletion gave another outcome');
      else call.reply(UnlockResponse.encode({ header: header.encode(outcome.revision) }));
    });
  }

  return [unaryRoute(member, Lock, lock), unaryRoute(member, Unlock, unlock)];
}
