/** Starts what watches a running member on behalf of its operator. None of it affects what clients see. */

import type { ServerConfig } from '../config/config.ts';
import { FEATURE_GATES, type GateName } from '../config/feature-gates.ts';
import type { MeasuredMember } from '../member/views.ts';
import type { Services } from '../services/services.ts';
import type { MetricsSource } from '../telemetry/metrics-source.ts';
import { AuditLog } from './audit-log.ts';
import { ClusterMonitor } from './cluster-monitor.ts';
import { RequestMonitor } from './request-monitor.ts';

export interface Diagnostics extends MetricsSource {
  readonly requests: RequestMonitor;
  /** Resolves after the member has stopped and the last traces and lines of the audit log are out. */
  readonly stopped: Promise<void>;
}

export async function startDiagnostics(
  member: MeasuredMember,
  { handlers, calls }: Pick<Services, 'handlers' | 'calls'>,
  config: ServerConfig,
): Promise<Diagnostics> {
  const append = config.audit && (await import('./node/audit-file.ts')).openAuditFile(config.audit.file);
  const audit = append && new AuditLog(member, append, config.audit!.withReads);
  if (audit !== null) calls.add(audit);
  const traces =
    config.tracing && (await import('./node/trace-export.ts')).startTraceExport(config.tracing, member.env);
  const requests = new RequestMonitor(
    member,
    handlers,
    config.slowRequestMs,
    traces?.tracing ?? null,
    (call) => calls.userOf(call),
  );
  const cluster = new ClusterMonitor(member);
  return {
    requests,
    stopped: member.stopped.then(async () => {
      cluster.stop();
      await Promise.all([traces?.close(), audit?.close()]);
    }),
    collect(sink) {
      requests.collect(sink);
      cluster.collect(sink);
      traces?.collect(sink);
      sink.value('quorate_audit_lines_lost_total', audit?.lostTotal ?? 0);
      for (const [name, { stage }] of Object.entries(FEATURE_GATES)) {
        const isEnabled = config.featureGates.has(name as GateName);
        sink.value('etcd_server_feature_enabled', Number(isEnabled), { name, stage });
      }
    },
  };
}
