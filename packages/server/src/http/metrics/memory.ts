/** Who holds how much memory. The totals of the process are in `process.ts`. */

import type { MeasuredMember } from '../../member/views.ts';
import type { MetricsSource } from '../../telemetry/metrics-source.ts';

export function memoryMetrics(member: MeasuredMember, limitBytes: number): MetricsSource {
  return {
    collect(sink) {
      sink.value('quorate_memory_limit_bytes', Number.isFinite(limitBytes) ? limitBytes : 0);
      if (member.ended) return;
      for (const [consumer, account] of Object.entries(member.memory)) {
        sink.value('quorate_memory_bytes', account.heldBytes, { consumer });
        sink.value('quorate_memory_budget_bytes', account.maxBytes, { consumer });
        sink.value('quorate_memory_waiters', account.waiterCount, { consumer });
        sink.value('quorate_memory_refused_total', account.refusals, { consumer });
      }
      const { recordBytes, headBytes } = member.store.memoryUsage();
      const unbudgeted = { raft_log: member.counts().raftLogBytes, records: recordBytes, index: headBytes };
      for (const [consumer, bytes] of Object.entries(unbudgeted))
        sink.value('quorate_memory_bytes', bytes, { consumer });
    },
  };
}
