/** Times client calls, over gRPC and the gateway alike: histograms, the slow request log, and traces. */

import { type CallContext, type Handler, type HandlerTable, Status } from '@quorate/grpc-server';
import { grpcStatusName } from '@quorate/proto';
import { decodeEntry } from '../apply/entry-codec.ts';
import { accessOfOperation } from '../apply/operations.ts';
import { printable } from '../logging/printable.ts';
import { ThrottledLog } from '../logging/throttled-log.ts';
import { prefixOf } from '../member/key-folders.ts';
import type { MeasuredMember } from '../member/views.ts';
import { firstKey } from '../operation/access.ts';
import { exponentialBuckets, Histogram, OutcomeHistograms } from '../telemetry/histogram.ts';
import type { MetricsSink, MetricsSource } from '../telemetry/metrics-source.ts';
import { STEP_HINTS, stepsOf, type Timeline } from '../telemetry/timeline.ts';
import type { Tracing } from './tracing.ts';

/** These wait for other clients or for a time, so a long duration says nothing about the member. */
const BLOCKING_METHODS = ['Lock', 'Campaign', 'Top'];
/** Per method. Under overload every request is slow, and logging each would make it worse. */
const LOG_INTERVAL_MS = 1000;
const REQUEST_BUCKETS = exponentialBuckets(0.001, 2, 14);

type MonitoredMember = Pick<MeasuredMember, 'env' | 'newestTimeline'>;

interface Method {
  readonly path: string;
  readonly name: string;
  readonly seconds: OutcomeHistograms;
}

/** The `observerData` of a Range of many keys. A write's key is still in its entry when the call ends. */
class ListData {
  readonly timeline: Timeline | null;
  readonly key: Uint8Array;

  constructor(timeline: Timeline | null, key: Uint8Array) {
    this.timeline = timeline;
    this.key = key;
  }
}

export class RequestMonitor implements MetricsSource {
  /** The given handlers, wrapped so that each call is linked to the proposal or read that it starts. */
  readonly handlers: HandlerTable;
  /** Calls that take longer are logged. */
  slowMs: number;
  readonly #member: MonitoredMember;
  readonly #tracing: Tracing | null;
  readonly #userOf: (call: CallContext) => string;
  readonly #log: ThrottledLog;
  readonly #methods = new Map<string, Method>();
  #last: Method | undefined;
  readonly #readOnlyTxnSeconds = new OutcomeHistograms(REQUEST_BUCKETS);
  readonly #rangeSeconds = new OutcomeHistograms(exponentialBuckets(0.0001, 2, 20));
  readonly #hashSeconds = new Histogram(exponentialBuckets(0.01, 2, 15));
  readonly #hashKvSeconds = new Histogram(exponentialBuckets(0.01, 2, 15));
  readonly #slowByStep = new Map(Object.keys(STEP_HINTS).map((step) => [step, 0]));

  constructor(
    member: MonitoredMember,
    handlers: HandlerTable,
    slowMs: number,
    tracing: Tracing | null,
    userOf = (_call: CallContext): string => '',
  ) {
    this.#userOf = userOf;
    this.#member = member;
    this.slowMs = slowMs;
    this.#tracing = tracing;
    this.#log = new ThrottledLog(member.env, LOG_INTERVAL_MS);
    this.handlers = new Map([...handlers].map(([path, handler]) => [path, this.#wrap(path, handler)]));
  }

  #wrap(path: string, handler: Handler): Handler {
    const name = path.slice(path.lastIndexOf('/') + 1);
    if (handler.kind !== 'unary' || BLOCKING_METHODS.includes(name)) return handler;
    this.#methods.set(path, { path, name, seconds: new OutcomeHistograms(REQUEST_BUCKETS) });
    const member = this.#member;
    const isRange = name === 'Range';
    return {
      kind: 'unary',
      handle(request, call) {
        const key = isRange ? listedKey(request) : null;
        // A short list may end before its handler returns.
        if (key !== null) call.observerData = new ListData(null, key);
        member.newestTimeline = null;
        handler.handle(request, call);
        call.observerData = key === null ? member.newestTimeline : new ListData(member.newestTimeline, key);
      },
    };
  }

  callEnded(path: string, status: Status, elapsedMs: number, call: CallContext): void {
    const method = this.#methodOf(path);
    const data = (call.observerData ?? null) as ListData | Timeline | null;
    const timeline = data instanceof ListData ? data.timeline : data;
    if (method !== undefined) this.#observe(method, status === Status.OK, elapsedMs, timeline);
    const isSlow = method !== undefined && elapsedMs > this.slowMs;
    const isTraced = this.#tracing?.samples(call, isSlow) ?? false;
    if (!isSlow && !isTraced) return;

    const endMs = this.#member.env.monotonicMs();
    // Other methods, such as a login, only begin with a read.
    const readsKeys = method?.name === 'Range' || method?.name === 'Txn';
    const steps = stepsOf(timeline, endMs - elapsedMs, endMs).map((step) =>
      step.name === 'read' && !readsKeys ? { ...step, name: 'handle' as const } : step,
    );
    if (isTraced) this.#tracing?.record(call, status, steps);
    if (!isSlow) return;
    const longest = steps.reduce((a, b) => (b.endMs - b.startMs > a.endMs - a.startMs ? b : a)).name;
    this.#slowByStep.set(longest, this.#slowByStep.get(longest)! + 1);
    this.#log.log(path, 'warn', 'slow request', () => ({
      method: path,
      remote: call.peer,
      ...this.#subjectOf(call, data instanceof ListData ? data.key : writtenKey(timeline)),
      status: grpcStatusName(status),
      'took-ms': Math.round(elapsedMs),
      'steps-ms': Object.fromEntries(steps.map((step) => [step.name, Math.round(step.endMs - step.startMs)])),
      hint: STEP_HINTS[longest],
    }));
  }

  #subjectOf(call: CallContext, key: Uint8Array | null): { user?: string; prefix?: string } {
    const user = this.#userOf(call);
    return {
      ...(user !== '' && { user: printable(user) }),
      ...(key !== null && { prefix: printable(prefixOf(key, 2)) }),
    };
  }

  #methodOf(path: string): Method | undefined {
    if (path !== this.#last?.path) this.#last = this.#methods.get(path);
    return this.#last;
  }

  #observe({ name, seconds }: Method, isOk: boolean, elapsedMs: number, timeline: Timeline | null): void {
    const isReadOnlyTxn = name === 'Txn' && (timeline === null ? isOk : timeline.kind === 'read');
    (isReadOnlyTxn ? this.#readOnlyTxnSeconds : seconds).observe(isOk, elapsedMs / 1000);
    if (name === 'Range') {
      const readyMs = timeline?.kind === 'read' ? timeline.caughtUpMs : 0;
      if (readyMs === null) return;
      const waitedMs = readyMs - (timeline?.startedMs ?? 0);
      this.#rangeSeconds.observe(isOk, (elapsedMs - waitedMs) / 1000);
    } else if (name === 'Hash' && isOk) this.#hashSeconds.observe(elapsedMs / 1000);
    else if (name === 'HashKV' && isOk) this.#hashKvSeconds.observe(elapsedMs / 1000);
  }

  collect(sink: MetricsSink): void {
    const requests = 'etcd_server_request_duration_seconds';
    for (const [path, { name, seconds }] of this.#methods) {
      // Names are unique among etcd's core services only.
      if (path.startsWith('/etcdserverpb.')) seconds.collect(sink, requests, { type: requestType(name) });
    }
    this.#readOnlyTxnSeconds.collect(sink, requests, { type: 'ReadonlyTxn' });
    this.#rangeSeconds.collect(sink, 'etcd_server_range_duration_seconds', {});
    sink.histogram('etcd_mvcc_hash_duration_seconds', this.#hashSeconds);
    sink.histogram('etcd_mvcc_hash_rev_duration_seconds', this.#hashKvSeconds);
    for (const [step, count] of this.#slowByStep) sink.value('quorate_slow_requests_total', count, { step });
  }
}

/**
 * A copy of a Range's first key, if that is short and followed by a range's end. Decoding would slow gets.
 */
function listedKey(request: Uint8Array): Uint8Array | null {
  const end = 2 + (request[1] ?? 0);
  const isList = request[0] === 0x0a && end < 2 + 0x80 && end < request.length && request[end] === 0x12;
  return isList ? new Uint8Array(request.subarray(2, end)) : null;
}

function writtenKey(timeline: Timeline | null): Uint8Array | null {
  if (timeline?.kind !== 'write') return null;
  try {
    return firstKey(accessOfOperation(decodeEntry(timeline.data).operation) ?? []);
  } catch {
    // A change of members has an entry of another form.
    return null;
  }
}

/** etcd labels a request by the name of its log entry, which for some differs from the method. */
function requestType(method: string): string {
  return method === 'Compact' ? 'Compaction' : method.replace(/^(User|Role)/, 'Auth$1');
}
