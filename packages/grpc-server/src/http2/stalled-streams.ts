/** Finds the streams whose responses the peer does not read, so that the server can free their memory. */
import type { Stream } from './stream.ts';
import type { StreamTable } from './stream-table.ts';

/**
 * Collects the streams that have been stalled since before `beforeMs`.
 * @param connectionStalledSinceMs counts for a stream that has not stalled by itself; 0 if the connection
 *   flows
 */
export function collectStalledStreams(
  streams: StreamTable<Stream>,
  connectionStalledSinceMs: number,
  beforeMs: number,
  into: Stream[],
): void {
  let unreadSinceMs = 0;
  for (const stream of streams.values()) {
    if (stream.queuedBytes === 0) continue;
    stream.stalledSinceMs ||= connectionStalledSinceMs;
    if (stream.stalledSinceMs === 0 || stream.stalledSinceMs >= beforeMs) continue;
    into.push(stream);
    if (stream.sendEnd !== 'none') unreadSinceMs = stream.stalledSinceMs;
  }
  if (unreadSinceMs === 0) return;
  // Reserved responses wait behind the unread one, and would otherwise stall one at a time.
  for (const stream of streams.values()) {
    if (stream.reservedBytes === 0) continue;
    stream.stalledSinceMs = unreadSinceMs;
    into.push(stream);
  }
}
