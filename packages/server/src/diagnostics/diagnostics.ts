/** Starts what watches a running member on behalf of its operator. None of it affects what clients see. */

import type { HandlerTable } from '@quorate/grpc-server';
import type { ServerConfig } from '../config/config.ts';
import { FEATURE_GATES, type GateName } from '../config/feature-gates.ts';
import type { MeasuredMember } from '../member/views.ts';
import type { MetricsSource } from '../runtime/metrics-source.ts';
import { ClusterMonitor } from './cluster-monitor.ts';
import { RequestMonitor } from './request-monitor.ts';

export interface Diagnostics extends MetricsSource {
  readonly requests: RequestMonitor;
  /** Resolves after the member has stopped and the last traces are sent. */
  readonly stopped: Promise<void>;
}

export async function startDiagnostics(
  member: MeasuredMember,
  handlers: HandlerTable,
  config: ServerConfig,
): Promise<Diagnostics> {
  const traces =
    config.tracing && (await import('./node/trace-export.ts')).startTraceExport(config.tracing, member.env);
  const requests = new RequestMonitor(member, handlers, config.slowRequestMs, traces?.tracing ?? null);
  const cluster = new ClusterMonitor(member);
  return {
    requests,
    stopped: member.stopped.then(() => {
      cluster.stop();
      return traces?.close();
    }),
    collect(sink) {
      requests.collect(sink);
      cluster.collect(sink);
      traces?.collect(sink);
      for (const [name, { stage }] of Object.entries(FEATURE_GATES)) {
        const isEnabled = config.featureGates.has(name as GateName);
        sink.value('etcd_server_feature_enabled', Number(isEnabled), { name, stage });
      }
    },
  };
}
