import { leaseName } from '@quorate/client/tools';
import type { Origin } from '@quorate/client/web';
import type { VNode } from 'preact';
import { t } from '../lib/preferences.ts';

/** Who made a revision. */
export function Author({ origin: { user, address, expiredLease } }: { origin: Origin }): VNode {
  const lease = leaseName(expiredLease);
  if (expiredLease !== 0n) return <span>{t(`Lease ${lease} expired`, `租约 ${lease} 过期`)}</span>;
  return (
    <span>
      {user || address || t('The cluster', '集群')} {user && <span class="muted">{address}</span>}
    </span>
  );
}
