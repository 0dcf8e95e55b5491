/** Asks a member to run a procedure, and remembers a server that cannot. */

import { type Init, type RunRequest, type RunResponse, services } from '@quorate/proto';
import { type Clock, systemClock } from '../base/clock.ts';
import { ClientError } from '../base/errors.ts';
import type { CallOptions } from '../base/options.ts';
import { hasCode } from '../base/waiting.ts';
import type { RpcClient } from './rpc-client.ts';

/** What makes unary calls: a client, or a namespace's view of one. */
export interface Caller extends Pick<RpcClient, 'unary'> {
  /** What it shares with the other callers that reach the same server. Default: nothing. */
  readonly group?: object;
  /** Default: the system's clock. */
  readonly callClock?: Clock | undefined;
}

const { Run } = services['quoratepb.Recipes'];

/** A server without the service is asked again after this time, since it may have been upgraded. */
const ASK_AGAIN_MS = 60_000;

/** For each group of callers, when a server last lacked it. */
const refusedAtMs = new WeakMap<object, number>();

/** @returns null, without effect, if the server is etcd or the cluster has an older member */
export async function callRun(
  caller: Caller,
  request: Init<RunRequest>,
  options: CallOptions = {},
): Promise<RunResponse | null> {
  const { callClock = systemClock } = caller;
  const group = caller.group ?? caller;
  if (callClock.monotonicMs() - (refusedAtMs.get(group) ?? -ASK_AGAIN_MS) < ASK_AGAIN_MS) return null;
  try {
    return await caller.unary(Run, request, 'write', options);
  } catch (error) {
    // This lasts only for an upgrade, or for the first moments of a new cluster.
    if (hasCode(error, 'NOT_CAPABLE')) return null;
    // A member of feature level 2 takes a procedure that it does not know for one of a queue, and checks
    // those keys.
    if (hasCode(error, 'PERMISSION_DENIED') && request.admit) return null;
    if (!(error instanceof ClientError && error.status === 'UNIMPLEMENTED')) throw error;
    refusedAtMs.set(group, callClock.monotonicMs());
    return null;
  }
}
