/** Sends traces to an OpenTelemetry collector, as OTLP over gRPC. Dropped spans are counted and logged. */
import { promisify } from 'node:util';
import { ExportResultCode, getStringFromEnv, parseKeyPairsIntoRecord } from '@opentelemetry/core';
import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import {
  AlwaysOnSampler,
  BatchSpanProcessor,
  type SpanExporter,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import type { TracingConfig } from '../../config/tracing.ts';
import type { Env } from '../../env.ts';
import { ThrottledLog } from '../../logging/throttled-log.ts';
import { grpcRequest } from '../../node/grpc-request.ts';
import type { MetricsSource } from '../../telemetry/metrics-source.ts';
import { HostResolver } from '../../transport/host-resolver.ts';
import { Tracing } from '../tracing.ts';

const EXPORT_PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
/** Short, because a stopping member waits for its last export. */
const TIMEOUTS = { dialTimeoutMs: 2000, requestTimeoutMs: 3000 };
const LOG_INTERVAL_MS = 60_000;
const MAX_QUEUED_SPANS = 2048;

export interface TraceExport extends MetricsSource {
  readonly tracing: Tracing;
  /** Sends the queued spans. Never rejects. */
  close(): Promise<void>;
}

export function startTraceExport(config: TracingConfig, env: Env): TraceExport {
  const log = new ThrottledLog(env, LOG_INTERVAL_MS);
  const { collector } = config;
  const metadata = headersFromEnvironment();
  // Lookups that time out go on. One for each export would soon leave no thread to look up peers.
  const resolver = new HostResolver(env);
  const send = async (request: Uint8Array): Promise<void> => {
    const addresses = await promisify(resolver.find).call(resolver, collector.host, TIMEOUTS.dialTimeoutMs);
    await grpcRequest(collector, EXPORT_PATH, request, { ...TIMEOUTS, metadata, addresses });
  };
  const dropped = { 'queue-full': 0, 'export-failed': 0 };
  // Counted here, because the processor drops what it has no room for without a word.
  let queuedCount = 0;
  const reserve = (spanCount: number): boolean => {
    if (queuedCount + spanCount <= MAX_QUEUED_SPANS) {
      queuedCount += spanCount;
      return true;
    }
    dropped['queue-full'] += spanCount;
    const hint = 'the collector does not keep up: check it, or lower --distributed-tracing-sampling-rate';
    log.log('queue', 'warn', 'traces were dropped', { hint });
    return false;
  };
  const exporter: SpanExporter = {
    export(spans, done) {
      queuedCount -= spans.length;
      const request = ProtobufTraceSerializer.serializeRequest(spans) ?? new Uint8Array();
      void send(request)
        .catch((error: Error) => {
          dropped['export-failed'] += spans.length;
          const hint = 'check that --distributed-tracing-address accepts OTLP over gRPC';
          log.log('export', 'warn', 'traces were dropped', { error, hint });
        })
        // Told of a failure, the processor loses track of its next export and runs more beside it.
        .then(() => done({ code: ExportResultCode.SUCCESS }));
    },
    async shutdown() {},
  };
  const provider = new TracerProvider({
    resource: detectResources({ detectors: [envDetector] }).merge(
      resourceFromAttributes({
        'service.name': config.serviceName,
        'service.instance.id': config.instanceId,
      }),
    ),
    // `Tracing` has already decided by the time it starts a span.
    sampler: new AlwaysOnSampler(),
    spanProcessors: [new BatchSpanProcessor({ exporter, maxQueueSize: MAX_QUEUED_SPANS })],
  });
  return {
    tracing: new Tracing(provider.getTracer('quorate'), env, config.samplesPerMillion, reserve),
    collect(sink) {
      for (const [reason, count] of Object.entries(dropped)) {
        sink.value('quorate_trace_spans_dropped_total', count, { reason });
      }
    },
    // The exporter has logged any failure.
    close: () => provider.shutdown().catch(() => {}),
  };
}

/** As OpenTelemetry's exporters take them: `NAME=VALUE,...`, percent-encoded. */
function headersFromEnvironment(): Map<string, string> {
  const text =
    getStringFromEnv('OTEL_EXPORTER_OTLP_TRACES_HEADERS') ?? getStringFromEnv('OTEL_EXPORTER_OTLP_HEADERS');
  const headers = Object.entries(parseKeyPairsIntoRecord(text));
  return new Map(headers.map(([name, value]) => [name.toLowerCase(), value]));
}
