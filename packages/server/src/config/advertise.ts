/** What a member tells clients and peers about where to reach it. */
import { defaultHost } from '../node/default-host.ts';
import { findFlag } from './flags.ts';
import type { Settings } from './settings.ts';

const LISTENERS = {
  'advertise-client-urls': 'listen-client-urls',
  'initial-advertise-peer-urls': 'listen-peer-urls',
} as const;

/**
 * As in etcd, a member that listens on 0.0.0.0 replaces the default, which names localhost, by the machine's
 * address and the listener's port.
 */
export function advertisedUrls(
  settings: Settings,
  flag: keyof typeof LISTENERS,
  findHost = defaultHost,
): string[] {
  const urls = settings.urls(flag).map(({ text }) => text);
  const [listener] = settings.urls(LISTENERS[flag]);
  if (listener?.host !== '0.0.0.0' || urls.join() !== findFlag(flag)!.defaultText) return urls;
  const host = findHost();
  return host === null ? urls : [`http://${host}:${listener.port}`];
}
