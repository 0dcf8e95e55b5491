/** Coordination: what programs have built from keys and leases. */
import type { VNode } from 'preact';
import { t } from '../lib/preferences.ts';
import { PageHead, Tabs } from '../ui/parts.tsx';
import { Leases } from './leases.tsx';
import { Locks } from './locks.tsx';
import { Queues } from './queues.tsx';
import { Permits, RateLimiters, Schedules, Shards } from './recipes.tsx';
import { Services } from './services.tsx';

export function CoordinationPage(): VNode {
  return (
    <>
      <PageHead
        title={t('Coordination', '协调')}
        about={t('Who holds what, who waits, and what is alive.', '谁持有、谁等待、谁存活。')}
      />
      <Tabs
        tabs={[
          ['leases', t('Leases', '租约'), Leases],
          ['locks', t('Locks and elections', '锁与选举'), Locks],
          ['permits', t('Permits', '许可'), Permits],
          ['shards', t('Shards', '分片'), Shards],
          ['schedules', t('Schedules', '定时任务'), Schedules],
          ['limiters', t('Rate limiters', '限流器'), RateLimiters],
          ['queues', t('Queues', '队列'), Queues],
          ['services', t('Services', '服务'), Services],
        ]}
      />
    </>
  );
}
