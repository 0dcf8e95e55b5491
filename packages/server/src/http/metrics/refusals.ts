/** Counts the transport's refusals and logs each reason at most once a minute. */
import type { Refusal, RefusalReason } from '@quorate/grpc-server';
import type { Env } from '../../env.ts';
import { ThrottledLog } from '../../logging/throttled-log.ts';
import type { MetricsSink, MetricsSource } from '../../telemetry/metrics-source.ts';

const LOG_INTERVAL_MS = 60_000;

export class RefusalMetrics implements MetricsSource {
  readonly #gate: ThrottledLog;
  readonly #totals = new Map<RefusalReason, number>();

  constructor(env: Env) {
    this.#gate = new ThrottledLog(env, LOG_INTERVAL_MS);
  }

  add({ peer, reason }: Refusal): void {
    const total = (this.#totals.get(reason) ?? 0) + 1;
    this.#totals.set(reason, total);
    this.#gate.log(reason, 'warn', 'refused a client something: see docs/limits.md', {
      'remote-address': peer,
      reason,
      total,
    });
  }

  collect(sink: MetricsSink): void {
    for (const [reason, total] of this.#totals) sink.value('quorate_grpc_refused_total', total, { reason });
  }
}
