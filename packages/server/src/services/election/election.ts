/**
 * The Election service: Campaign, Proclaim, Leader, Observe, Resign.
 *
 * Candidates queue like lock waiters (`../lock/lock-queue.ts`), with the proclaimed value in their key. A
 * leader is identified by key and create revision, so a former leader cannot change anything (sem-205).
 */

import type { StreamCall, StreamListener, UnaryCall } from '@quorate/grpc-server';
import type { KeyRecord } from '@quorate/mvcc';
import {
  type CampaignRequest,
  CampaignResponse,
  type LeaderKey,
  type LeaderRequest,
  type ProclaimRequest,
  ProclaimResponse,
  type ResignRequest,
  ResignResponse,
  services,
} from '@quorate/proto';
import type { TxnStep } from '../../apply/operations.ts';
import type { Outcome, TxnOutcome } from '../../apply/results.ts';
import { waitingCallerOf } from '../auth/authorized-call.ts';
import { confirmReadFor } from '../confirm-read.ts';
import type { ResponseHeader } from '../header.ts';
import { encodeHeaderResponse } from '../kv/responses.ts';
import { SharedValues } from '../kv/shared-values.ts';
import type { LeaderLossMonitor } from '../leader-loss.ts';
import { failUnknown, refuseUnknown } from '../lock/errors.ts';
import type { LockQueue } from '../lock/lock-queue.ts';
import { createdAt, deleteStep, putStep, queuePrefix, txnIf } from '../lock/operations.ts';
import { fieldParts } from '../parts.ts';
import { failStream, IGNORE, OpenCalls, singleRequest } from '../streams.ts';
import { proposeFor, replyParts, type Service, unaryRoute } from '../unary.ts';
import { ObserveCall } from './observe.ts';

const LEADER_KV_TAG = 0x12;

export function createElectionService(
  queue: LockQueue,
  header: ResponseHeader,
  leaderLoss: LeaderLossMonitor,
): Service {
  const { member } = queue;
  const election = services['v3electionpb.Election'];
  const values = new SharedValues(member.env);
  const observers = new OpenCalls(member, leaderLoss);

  function campaign({ name, lease, value }: CampaignRequest, call: UnaryCall, encodedBytes: number): void {
    const request = {
      // Views would keep the whole request, with any unknown fields, for as long as the call waits.
      name: new Uint8Array(name),
      lease,
      value: new Uint8Array(value),
      replacesValue: true,
      lostCode: 'ELECTION_NOT_LEADER',
      encodedBytes,
      caller: waitingCallerOf(call),
      peer: call.peer,
    } as const;
    queue.acquire(request, call, (error, head) => {
      if (error !== null) {
        failUnknown(call, error);
        return;
      }
      const { key, createRevision, lease: held, enqueuedRevision } = head!;
      const leader = { name: request.name, key, rev: createRevision, lease: held };
      call.reply(CampaignResponse.encode({ header: header.encode(enqueuedRevision), leader }));
    });
  }

  /** Proposes `step` on condition that the leader's key still has its create revision. */
  function asLeader(
    { key, rev }: LeaderKey,
    step: TxnStep,
    call: UnaryCall,
    encodedBytes: number,
    done: (outcome: TxnOutcome) => void,
  ): void {
    if (key.length === 0) {
      refuseUnknown(call, 'EMPTY_KEY');
      return;
    }
    const settle = (error: Error | null, outcome: Outcome | null): void => {
      if (error !== null) failUnknown(call, error);
      else if (outcome?.kind !== 'txn') throw new Error('a transaction gave another outcome');
      else done(outcome);
    };
    proposeFor(member, call, txnIf(createdAt(key, rev), step), encodedBytes, settle);
  }

  function proclaim({ leader, value }: ProclaimRequest, call: UnaryCall, encodedBytes: number): void {
    if (leader === undefined) {
      refuseUnknown(call, 'MISSING_LEADER_KEY');
      return;
    }
    // Keep the current lease if none is given: without one the key would lead forever, and nobody renews a
    // new one.
    const step = { ...putStep(leader.key, value, leader.lease), ignoreLease: leader.lease === 0n };
    asLeader(leader, step, call, encodedBytes, (outcome) => {
      if (!outcome.succeeded) refuseUnknown(call, 'ELECTION_NOT_LEADER');
      else call.reply(ProclaimResponse.encode({ header: header.encode(outcome.revision) }));
    });
  }

  /** Resigning after losing leadership is not an error (sem-205). */
  function resign({ leader }: ResignRequest, call: UnaryCall, encodedBytes: number): void {
    if (leader === undefined) {
      refuseUnknown(call, 'MISSING_LEADER_KEY');
      return;
    }
    asLeader(leader, deleteStep(leader.key), call, encodedBytes, (outcome) => {
      call.reply(ResignResponse.encode({ header: header.encode(outcome.revision) }));
    });
  }

  function leaderOf({ name }: LeaderRequest, call: UnaryCall, encodedBytes: number): void {
    const answer = (error: Error | null, head: KeyRecord | null, revision: number): void => {
      if (error !== null) failUnknown(call, error);
      else if (head === null) refuseUnknown(call, 'ELECTION_NO_LEADER');
      else replyWithLeader(call, head, revision);
    };
    confirmReadFor(member, call, encodedBytes, (error) => {
      if (error !== null) failUnknown(call, error);
      else queue.indexes.head(queuePrefix(name), answer, call);
    });
  }

  /** Followers tend to ask together, so they share a large value instead of getting a copy each. */
  function replyWithLeader(call: UnaryCall, head: KeyRecord, revision: number): void {
    const { record } = values.join(head) ?? values.offer(head);
    const start = encodeHeaderResponse(header, revision);
    replyParts(call, [start, ...fieldParts(LEADER_KV_TAG, [record.encoded])]);
  }

  function observe(call: StreamCall): StreamListener {
    if (observers.refuse(call)) return IGNORE;
    const start = ({ name }: LeaderRequest): void => {
      const held = queue.reserve(call, name.length, 0);
      if (held === null) {
        failStream(call, 'TOO_MANY_REQUESTS');
        return;
      }
      const prefix = queuePrefix(name);
      const open = (forget: () => void): ObserveCall => {
        const onEnd = (): void => {
          held.release();
          forget();
        };
        return new ObserveCall(call, prefix, { queue, header, onEnd });
      };
      observers.add(call, open).begin();
    };
    return singleRequest(call, election.Observe.request.decode, start, () => call.end());
  }

  const { Campaign, Proclaim, Leader, Resign, Observe } = election;
  return {
    handlers: [
      unaryRoute(member, Campaign, campaign),
      unaryRoute(member, Proclaim, proclaim),
      unaryRoute(member, Leader, leaderOf),
      unaryRoute(member, Resign, resign),
      [Observe.path, { kind: 'stream', open: observe }],
    ],
    close: () => observers.close(),
  };
}
