import { services } from '@quorate/proto';
import { defaults } from '../base/options.ts';
import type { Channel } from './transport.ts';

const { Watch } = services['etcdserverpb.Watch'];

/** Its range is empty. */
const REFUSED_WATCH = { createRequest: { key: Uint8Array.of(1), rangeEnd: Uint8Array.of(1) } };

/**
 * Asks a server for the id of its cluster, without credentials: it may be a stranger, and a login may need
 * it. The refusal of a watch is the one answer that has a header and needs no permission.
 * @returns null if there is no such answer in time
 */
export function askClusterId(channel: Channel): Promise<bigint | null> {
  const { promise, resolve } = Promise.withResolvers<Uint8Array | null>();
  const head = { token: undefined, requireLeader: false, deadline: Number.POSITIVE_INFINITY };
  const stream = channel.stream(Watch, head, { onMessage: resolve, onEnd: () => resolve(null) });
  const timer = setTimeout(resolve, defaults.callTimeoutMs, null);
  timer.unref?.();
  stream.send(Watch.request.encode(REFUSED_WATCH));
  return promise
    .then((bytes) => bytes && (Watch.response.decode(bytes).header?.clusterId ?? 0n))
    .finally(() => {
      clearTimeout(timer);
      stream.cancel();
    });
}
