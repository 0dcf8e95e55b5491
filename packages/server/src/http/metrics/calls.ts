/**
 * Per-method call counters as in go-grpc-prometheus, for gRPC and the gateway alike.
 *
 * Rows are preallocated and the last lookup is cached, so a call costs only a few increments.
 */
import type { CallContext, CallObserver, HandlerTable, Metadata, Status } from '@quorate/grpc-server';
import { metadataKeys, methods, services } from '@quorate/proto';
import { Histogram } from '../../telemetry/histogram.ts';
import type { Labels, MetricsSink, MetricsSource } from '../../telemetry/metrics-source.ts';

const CODES = [
  'OK',
  'Canceled',
  'Unknown',
  'InvalidArgument',
  'DeadlineExceeded',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'Aborted',
  'OutOfRange',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
  'Unauthenticated',
] as const;

const SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
/** Bounds label cardinality, since clients can claim any version. */
const MAX_VERSIONS = 16;

interface Row {
  readonly labels: Labels;
  /** `labels` with each of the `CODES`, from the first scrape on. */
  codeLabels: readonly Labels[] | null;
  started: number;
  received: number;
  sent: number;
  readonly handled: Float64Array;
  readonly seconds: Histogram | null;
}

interface VersionRow {
  readonly version: string;
  unary: number;
  stream: number;
}

export class CallMetrics implements CallObserver, MetricsSource {
  readonly #rows: ReadonlyMap<string, Row>;
  readonly #versions = new Map<string, VersionRow>();
  readonly #next: Pick<CallObserver, 'callEnded'>;
  #lastPath = '';
  #lastRow: Row | undefined;
  #lastMetadata: Metadata | null = null;
  #lastText: string | Uint8Array | undefined;
  #lastVersion: VersionRow | null = null;

  /**
   * @param isExtensive whether to record durations too (`--metrics=extensive`)
   * @param next is also notified of each ended call
   */
  constructor(handlers: HandlerTable, isExtensive: boolean, next: Pick<CallObserver, 'callEnded'> = {}) {
    this.#next = next;
    this.#rows = new Map(
      [...handlers].map(([path, handler]) => {
        const [, service = '', method = ''] = path.split('/');
        const isServerStream = methods.some((known) => known.path === path && !known.requestStream);
        const type = handler.kind === 'unary' ? 'unary' : isServerStream ? 'server_stream' : 'bidi_stream';
        const row: Row = {
          labels: { grpc_type: type, grpc_service: service, grpc_method: method },
          codeLabels: null,
          started: 0,
          received: 0,
          sent: 0,
          handled: new Float64Array(CODES.length),
          seconds: isExtensive ? new Histogram(SECONDS) : null,
        };
        return [path, row];
      }),
    );
  }

  callStarted(path: string, kind: 'unary' | 'stream', call: CallContext): void {
    const row = this.#row(path);
    if (row !== undefined) row.started++;
    this.#version(call.metadata)[kind]++;
  }

  messageReceived(path: string): void {
    const row = this.#row(path);
    if (row !== undefined) row.received++;
  }

  messageSent(path: string): void {
    const row = this.#row(path);
    if (row !== undefined) row.sent++;
  }

  callEnded(path: string, status: Status, elapsedMs: number, call: CallContext): void {
    this.#next.callEnded?.(path, status, elapsedMs, call);
    const row = this.#row(path);
    if (row === undefined) return;
    row.handled[status]! += 1;
    row.seconds?.observe(elapsedMs / 1000);
  }

  collect(sink: MetricsSink): void {
    const { Range, Txn } = services['etcdserverpb.KV'];
    sink.value('etcd_mvcc_range_total', this.#rows.get(Range.path)?.started ?? 0);
    sink.value('etcd_mvcc_txn_total', this.#rows.get(Txn.path)?.started ?? 0);
    for (const row of this.#rows.values()) {
      const { labels, started, received, sent, handled, seconds } = row;
      sink.value('grpc_server_started_total', started, labels);
      sink.value('grpc_server_msg_received_total', received, labels);
      sink.value('grpc_server_msg_sent_total', sent, labels);
      row.codeLabels ??= CODES.map((name) => ({ ...labels, grpc_code: name }));
      for (let code = 0; code < CODES.length; code++)
        sink.value('grpc_server_handled_total', handled[code]!, row.codeLabels[code]);
      if (seconds !== null) sink.histogram('grpc_server_handling_seconds', seconds, labels);
    }
    for (const { version, unary, stream } of this.#versions.values()) {
      const labels = { client_api_version: version };
      sink.value('etcd_server_client_requests_total', unary, { type: 'unary', ...labels });
      sink.value('etcd_server_client_requests_total', stream, { type: 'stream', ...labels });
    }
  }

  #row(path: string): Row | undefined {
    if (path === this.#lastPath) return this.#lastRow;
    this.#lastPath = path;
    this.#lastRow = this.#rows.get(path);
    return this.#lastRow;
  }

  /** Calls with the same header block share one metadata object, and nearly all name the same version. */
  #version(metadata: Metadata): VersionRow {
    if (metadata === this.#lastMetadata) return this.#lastVersion!;
    this.#lastMetadata = metadata;
    const text = metadata.get(metadataKeys.clientApiVersion);
    if (this.#lastVersion !== null && text === this.#lastText) return this.#lastVersion;
    const version = this.#label(text);
    let row = this.#versions.get(version);
    if (row === undefined) {
      row = { version, unary: 0, stream: 0 };
      this.#versions.set(version, row);
    }
    this.#lastText = text;
    this.#lastVersion = row;
    return row;
  }

  /** Sanitises the version that a client reports before it becomes a label. */
  #label(text: string | Uint8Array | undefined): string {
    if (text === undefined) return 'unknown';
    if (typeof text !== 'string' || !/^\d{1,4}(\.\d{1,4}){0,3}([-+][0-9A-Za-z.-]{1,16})?$/.test(text))
      return 'invalid';
    return this.#versions.has(text) || this.#versions.size < MAX_VERSIONS ? text : 'other';
  }
}
