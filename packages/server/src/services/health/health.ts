/**
 * The standard gRPC health service (grpc.health.v1): Check, List, Watch.
 *
 * The service "" is SERVING while the member accepts requests, as in etcd, except during a defragmentation
 * with StopGRPCServiceOnDefrag (sem-082). Our own "readyz" also requires a leader, no alarms, and that the
 * member has published its name and client URLs.
 *
 * They differ because clients drop a member whose "" is not serving, yet local reads, deletes and alarm
 * changes must still get through without a leader or disk space.
 */

import { Status, type StreamCall, type StreamListener, type UnaryCall } from '@quorate/grpc-server';
import {
  type HealthCheckRequest,
  HealthCheckResponse,
  HealthListResponse,
  HealthCheckResponse_ServingStatus as Serving,
  services,
} from '@quorate/proto';
import type { Timer } from '../../env.ts';
import type { ServedMember } from '../../member/views.ts';
import { checkCall } from '../guard.ts';
import { failStream, singleRequest } from '../streams.ts';
import { type Service, unaryRoute } from '../unary.ts';

export const READINESS = 'readyz';

export type HealthMember = Pick<
  ServedMember,
  'env' | 'leader' | 'ended' | 'isPublished' | 'alarms' | 'onLeaderChange'
>;

export interface HealthService extends Service {
  /** Reports NOT_SERVING while at least one defragmentation is active. */
  setDefragmenting(active: boolean): void;
}

/** Alarms and publication emit no event, so they are polled while there are watchers. */
const POLL_MS = 1_000;

interface Watcher {
  readonly call: StreamCall;
  /**
   * Null for an unknown service. Anybody may watch, with a name as long as a message, so that is not kept.
   */
  readonly name: string | null;
  lastSent: number | null;
  /** The client is not reading; it gets the latest status after the stream drains. */
  blocked: boolean;
}

const isKnown = (name: string | null): boolean => name === '' || name === READINESS;

export function createHealthService(member: HealthMember): HealthService {
  const { Check, List, Watch } = services['grpc.health.v1.Health'];
  const watchers = new Set<Watcher>();
  let closed = false;
  let defragmentations = 0;
  let timer: Timer | null = null;

  /** Returns null for an unknown service. */
  function statusOf(name: string | null): number | null {
    if (!isKnown(name)) return null;
    const serves = !closed && !member.ended && defragmentations === 0;
    const ready = name === '' || (member.leader !== 0n && member.isPublished && member.alarms().length === 0);
    return serves && ready ? Serving.SERVING : Serving.NOT_SERVING;
  }

  function notify(watcher: Watcher): void {
    const status = statusOf(watcher.name) ?? Serving.SERVICE_UNKNOWN;
    if (watcher.blocked || watcher.lastSent === status) return;
    watcher.lastSent = status;
    if (watcher.call.write(HealthCheckResponse.encode({ status }))) return;
    watcher.blocked = true;
    watcher.call.onDrain(() => {
      watcher.blocked = false;
      if (watchers.has(watcher)) notify(watcher);
    });
  }

  function poll(): void {
    for (const watcher of watchers) notify(watcher);
    schedulePoll();
  }

  function schedulePoll(): void {
    if (timer === null && watchers.size > 0 && !closed && !member.ended) {
      timer = member.env.setTimer(POLL_MS, () => {
        timer = null;
        poll();
      });
    }
  }

  function remove(watcher: Watcher): void {
    watchers.delete(watcher);
    if (watchers.size > 0) return;
    timer?.cancel();
    timer = null;
  }

  function watch(call: StreamCall): StreamListener {
    const start = ({ service }: HealthCheckRequest): void => {
      const name = isKnown(service) ? service : null;
      const watcher: Watcher = { call, name, lastSent: null, blocked: false };
      const refusal = closed ? 'SERVER_STOPPED' : checkCall(call, member);
      if (closed) notify(watcher);
      if (refusal !== null) {
        failStream(call, refusal);
        return;
      }
      watchers.add(watcher);
      call.onCancel(() => remove(watcher));
      notify(watcher);
      schedulePoll();
    };
    return singleRequest(call, Watch.request.decode, start, () => call.end());
  }

  member.onLeaderChange(() => poll());
  return {
    handlers: [
      unaryRoute(member, Check, ({ service }, call: UnaryCall) => {
        const status = statusOf(service);
        if (status === null) call.fail(Status.NOT_FOUND, 'unknown service');
        else call.reply(HealthCheckResponse.encode({ status }));
      }),
      unaryRoute(member, List, (_request, call) => {
        const statuses = new Map(['', READINESS].map((name) => [name, { status: statusOf(name)! }]));
        call.reply(HealthListResponse.encode({ statuses }));
      }),
      [Watch.path, { kind: 'stream', open: watch }],
    ],
    setDefragmenting(active) {
      defragmentations += active ? 1 : -1;
      poll();
    },
    close() {
      closed = true;
      for (const watcher of [...watchers]) {
        notify(watcher);
        remove(watcher);
        failStream(watcher.call, 'SERVER_STOPPED');
      }
    },
  };
}
