import type { StoredSettings } from '../apply/stored-settings.ts';
import { valueInForce } from '../config/cluster-settings.ts';
import type { MemberLimits } from '../config/member-config.ts';

/** Limits whose quota follows the cluster's setting. It is a plain field, since every write reads it. */
export function withClusterQuota(own: MemberLimits, settings: StoredSettings): MemberLimits {
  const limits = { ...own };
  const update = (): void => {
    limits.quotaBytes = valueInForce('quota-backend-bytes', own.quotaBytes, settings.all);
  };
  update();
  settings.changed.add(update);
  return limits;
}
