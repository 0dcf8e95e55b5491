/** Whether a connection and its server have room for another stream. */
import { HELD_SHARE_WITHOUT_TIMEOUT, type Limits } from '../limits.ts';
import type { RefusalReason } from '../options.ts';
import type { Counters } from '../stats.ts';

/** A connection may always have so many, so that a flood on another does not shut it out. */
const ASSURED_STREAMS = 16;

/**
 * The limit that a new stream would exceed, if any.
 * @param runningStreams the connection's open streams, and its closed ones whose handlers have not ended
 */
export function capacityRefusal(
  limits: Limits,
  counters: Counters,
  openStreams: number,
  runningStreams: number,
  headBytes: number,
): RefusalReason | undefined {
  // The peer rightly reuses the place of a call that it has cancelled, whose handler may still be running.
  if (Math.max(openStreams, runningStreams / 2) >= limits.maxConcurrentStreams) return 'maxConcurrentStreams';
  const { abandonedCalls, heldRequestBytes, streams } = counters;
  if (streams >= limits.maxServerStreams && runningStreams >= ASSURED_STREAMS) return 'maxServerStreams';
  const maxHeldBytes = HELD_SHARE_WITHOUT_TIMEOUT * limits.maxHeldRequestBytes;
  if (headBytes > 0 && heldRequestBytes + headBytes > maxHeldBytes) return 'maxHeldRequestBytes';
  return abandonedCalls < limits.maxAbandonedCalls ? undefined : 'maxAbandonedCalls';
}
