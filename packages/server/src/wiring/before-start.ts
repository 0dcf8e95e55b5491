/** What is checked and opened before the member starts. */

import type { ServerConfig } from '../config/config.ts';
import { planThreads, type ThreadPlan, thisMachine } from '../config/thread-plan.ts';
import { openDataFolder } from '../data-folder/data-folder.ts';
import type { World } from '../member/world.ts';
import type { SpareWorkers } from '../threads/spare-workers.ts';
import { tryListening } from '../tls/listen.ts';
import { openServerTls, type ServerTls } from '../tls/server-tls.ts';
import { NO_PEERS } from '../transport/network.ts';

/**
 * A self-signed key is written into the data folder, where a running member would pick it up. So a folder
 * that is in use, or not ours, is refused first.
 */
export async function openTls({ tls, dataDir, walDir }: ServerConfig, world: World): Promise<ServerTls> {
  if (!tls.client?.selfSigned && !tls.peer?.selfSigned) return openServerTls(tls, world);
  const options = { directory: dataDir, walDirectory: walDir, keepFormat: true };
  const folder = openDataFolder(options, world.disk, () => null, world.env.log);
  try {
    return await openServerTls(tls, world);
  } finally {
    folder.release();
  }
}

/**
 * A first start writes its cluster into the log before it listens. If it failed only then, the next start
 * would ignore corrected `--initial-*` flags.
 */
export async function checkPorts(config: ServerConfig, world: World): Promise<void> {
  const lists = [config.listenClientUrls, config.listenClientHttpUrls, config.listenMetricsUrls];
  if (world.network === NO_PEERS && !config.peerListenerOptional) lists.push(config.listenPeerUrls);
  await tryListening(lists, config.reusePort);
}

export interface PlannedThreads {
  readonly plan: ThreadPlan;
  readonly workers: SpareWorkers;
}

/** A new member has no clients yet that would wait for a thread. */
export async function prepareThreads(
  config: ServerConfig,
  isRestart: boolean,
): Promise<PlannedThreads | null> {
  const plan = planThreads(config.transportThreads, thisMachine(config.memory.limitBytes));
  if (plan === null) return null;
  const { SpareWorkers } = await import('../threads/spare-workers.ts');
  return { plan, workers: new SpareWorkers(isRestart || !plan.isOnDemand ? plan.baseCount : 0) };
}
