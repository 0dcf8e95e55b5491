/**
 * The older releases of etcd that users move from. Each is pinned to a patch from before etcd's web gateway
 * could watch with authentication, since users run those too.
 */
import { join } from 'node:path';
import { buildGo } from '../support/go.ts';

export const OLDER_ETCDS = ['3.5', '3.6'] as const;

/** @returns the path of the server, or null when this machine has no Go */
export async function buildOlderEtcd(release: (typeof OLDER_ETCDS)[number]): Promise<string | null> {
  const programs = { etcd: 'go.etcd.io/etcd/server/v3' };
  const folder = await buildGo({ module: `tests/older-etcd/${release}`, programs });
  return folder === null ? null : join(folder, 'etcd');
}
