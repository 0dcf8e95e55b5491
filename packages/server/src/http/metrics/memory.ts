/** Who holds how much memory. The totals of the process are in `process.ts`. */

import type { GrpcServer } from '@quorate/grpc-server';
import type { MeasuredMember } from '../../member/views.ts';
import type { MetricsSource } from '../../runtime/metrics-source.ts';

export function memoryMetrics(
  member: MeasuredMember,
  transport: Pick<GrpcServer, 'stats'>,
  limitBytes: number,
): MetricsSource {
  return {
    collect(sink) {
      sink.value('quorate_memory_limit_bytes', Number.isFinite(limitBytes) ? limitBytes : 0);
      if (member.ended) return;
      const { heldRequestBytes, queuedResponseBytes } = transport.stats();
      const { proposalBytes, raftLogBytes } = member.counts();
      const store = member.store.memoryUsage();
      const consumers = {
        requests: heldRequestBytes,
        responses: queuedResponseBytes,
        proposals: proposalBytes,
        raft_log: raftLogBytes,
        records: store.recordBytes,
        index: store.headBytes,
        range_cache: store.rangeCacheBytes,
      };
      for (const [consumer, bytes] of Object.entries(consumers))
        sink.value('quorate_memory_bytes', bytes, { consumer });
    },
  };
}
