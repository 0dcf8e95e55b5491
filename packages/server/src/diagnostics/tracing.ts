/**
 * OpenTelemetry traces: a server span for a call, with a child for each of its steps.
 *
 * Spans are built from the timeline after the call has ended. That is why a slow request can be traced
 * whatever the sampling rate, and why an untraced one costs almost nothing. Loaded only if tracing is on.
 */
import {
  type Context,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  type TextMapGetter,
  TraceFlags,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { type CallContext, type Metadata, Status } from '@quorate/grpc-server';
import { grpcStatusName } from '@quorate/proto';
import type { Env } from '../env.ts';
import type { Step } from '../telemetry/timeline.ts';

/** Under overload every request is slow, and tracing each would make it worse. */
const MAX_SLOW_TRACES_PER_SEC = 100;
/** The statuses that OpenTelemetry's conventions count as the server's fault. */
const SERVER_ERRORS: readonly Status[] = [
  Status.UNKNOWN,
  Status.DEADLINE_EXCEEDED,
  Status.UNIMPLEMENTED,
  Status.INTERNAL,
  Status.UNAVAILABLE,
  Status.DATA_LOSS,
];

const propagator = new W3CTraceContextPropagator();
const metadataGetter: TextMapGetter<Metadata> = {
  get: (metadata, name) => metadata.get(name)?.toString(),
  keys: (metadata) => [...metadata.entries()].map(([name]) => name),
};

export class Tracing {
  readonly #tracer: Tracer;
  readonly #env: Env;
  readonly #samplesPerMillion: number;
  readonly #reserve: (spanCount: number) => boolean;
  #second = 0;
  #slowInSecond = 0;

  /**
   * @param reserve takes room in the queue of spans, or returns false
   * @internal
   */
  constructor(tracer: Tracer, env: Env, samplesPerMillion: number, reserve: (spanCount: number) => boolean) {
    this.#tracer = tracer;
    this.#env = env;
    this.#samplesPerMillion = samplesPerMillion;
    this.#reserve = reserve;
  }

  /** Slow calls are traced. Others follow their caller's decision, or else the sampling rate. */
  samples(call: Pick<CallContext, 'metadata'>, isSlow: boolean): boolean {
    if (isSlow && this.#admitSlow()) return true;
    const parent = trace.getSpanContext(contextOf(call.metadata));
    if (parent !== undefined) return (parent.traceFlags & TraceFlags.SAMPLED) !== 0;
    return this.#env.randomInt(1_000_000) < this.#samplesPerMillion;
  }

  /** @param steps at least one */
  record(call: CallContext, status: Status, steps: readonly Step[]): void {
    // All or none: steps without their call would be of no use.
    if (!this.#reserve(steps.length + 1)) return;
    const epochMs = this.#env.wallMs() - this.#env.monotonicMs();
    const method = call.path.slice(1);
    // The names are etcd's, from version 1.40 of OpenTelemetry's semantic conventions.
    const attributes = {
      'rpc.system.name': 'grpc',
      'rpc.method': method,
      'rpc.response.status_code': grpcStatusName(status),
      'client.address': call.peer,
    };
    const options = { kind: SpanKind.SERVER, startTime: epochMs + steps[0]!.startMs, attributes };
    const span = this.#tracer.startSpan(method, options, contextOf(call.metadata));
    if (SERVER_ERRORS.includes(status)) span.setStatus({ code: SpanStatusCode.ERROR });
    const parent = trace.setSpan(ROOT_CONTEXT, span);
    for (const { name, startMs, endMs } of steps) {
      this.#tracer.startSpan(name, { startTime: epochMs + startMs }, parent).end(epochMs + endMs);
    }
    span.end(epochMs + steps.at(-1)!.endMs);
  }

  #admitSlow(): boolean {
    const second = Math.floor(this.#env.monotonicMs() / 1000);
    if (second !== this.#second) this.#slowInSecond = 0;
    this.#second = second;
    return this.#slowInSecond++ < MAX_SLOW_TRACES_PER_SEC;
  }
}

function contextOf(metadata: Metadata): Context {
  return propagator.extract(ROOT_CONTEXT, metadata, metadataGetter);
}
