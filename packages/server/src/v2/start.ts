/** The part of v2 that every server loads. */

import type { ServerConfig } from '../config/config.ts';
import type { Feature } from '../http/feature.ts';
import type { ServedMember } from '../member/views.ts';
import type { Services } from '../services/services.ts';
import { startV2Expiry } from './expiry.ts';
import type { TrafficSource } from './http/stats.ts';
import { v2Routes } from './routes.ts';

/** It has routes only with --enable-v2. */
export async function startV2(
  member: ServedMember,
  config: ServerConfig,
  { passwords, calls }: Pick<Services, 'passwords' | 'calls'>,
  traffic: TrafficSource,
): Promise<Feature> {
  startV2Expiry(member);
  if (!config.enableV2) return {};
  if (config.autoCompaction === null)
    member.env.log.log('warn', 'v2 clients never compact: set --auto-compaction-retention');
  const api = await import('./api.ts');
  return { routes: v2Routes(new api.V2Api(member, passwords, traffic, config.clientCertAuth, calls)) };
}
