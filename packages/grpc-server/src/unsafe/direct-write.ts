/**
 * Writes to a plain socket's descriptor. Node's writable stream makes the same system call, but adds a queue
 * entry for each chunk, a request object and a `nextTick`.
 *
 * Gain: See `direct-read.ts`.
 *
 * Fallback: A socket whose descriptor is unknown is written through its stream.
 *
 * Test: `direct-write.test.ts` fails if Node no longer shows the descriptor.
 */
import { writevSync } from 'node:fs';
import type { Socket } from 'node:net';
import { isTls } from '../peer.ts';

/** @returns -1 for TLS, and if it is not known, as on Windows. Valid until the socket is destroyed. */
export function descriptorOf(socket: Socket): number {
  if (isTls(socket)) return -1;
  return (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
}

/**
 * Gives the kernel what it takes without blocking.
 * @returns the rest, which the stream has to write
 */
export function writeDirectly(descriptor: number, chunks: Uint8Array[]): Uint8Array[] {
  let written: number;
  try {
    written = writevSync(descriptor, chunks);
  } catch {
    // The stream waits if the socket is full, and reports a broken connection, as EPIPE.
    return chunks;
  }
  let whole = 0;
  while (whole < chunks.length && chunks[whole]!.length <= written) written -= chunks[whole++]!.length;
  return whole === chunks.length ? [] : [chunks[whole]!.subarray(written), ...chunks.slice(whole + 1)];
}
