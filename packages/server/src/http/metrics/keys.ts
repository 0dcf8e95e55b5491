/** The number of live keys. The first scrape counts them in slices; after that, writes update the count. */
import type { MeasuredMember } from '../../member/views.ts';
import type { MetricsSource } from '../../telemetry/metrics-source.ts';

const ALL_KEYS = { key: Uint8Array.of(0), end: Uint8Array.of(0), limit: 0, countOnly: true };

export function keyMetrics(member: MeasuredMember): MetricsSource {
  /** The count is `base + growth()`. Null until counted, and after a snapshot replaced the store. */
  let base: number | null = null;
  let counting: Promise<void> | null = null;
  const growth = () => member.activity.createdKeys - member.activity.deletedKeys;
  member.onStoreReplaced(() => {
    base = null;
  });

  /** If a compaction or a snapshot overtakes the count, the next scrape tries again. */
  function count(done: () => void): void {
    const grown = growth();
    member.store.range({ ...ALL_KEYS, revision: member.store.revision }, (_error, result) => {
      if (result !== null) base = result.count - grown;
      done();
    });
  }

  return {
    async prepare() {
      if (base !== null || member.ended) return;
      counting ??= new Promise(count);
      await counting;
      counting = null;
    },
    collect(sink) {
      if (base !== null) sink.value('etcd_debugging_mvcc_keys_total', base + growth());
    },
  };
}
