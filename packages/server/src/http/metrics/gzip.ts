/**
 * Compresses a scrape in steps on the main thread. Node's thread pool would be simpler, but a disk that hangs
 * can occupy all of it, and that is when metrics matter most.
 */
import { constants, crc32, deflateRawSync } from 'node:zlib';
import type { Steps } from '@quorate/mvcc';

const STEP_BYTES = 32 * 1024;
/** RFC 1952: deflate, without a name or a time, from an unknown system. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);
/** RFC 1951: a last block that is empty. */
const LAST_BLOCK = Uint8Array.of(3, 0);
/** Such a flush ends on a whole byte and leaves the stream open, so that the parts can be joined. */
const PART_OPTIONS = { level: constants.Z_BEST_SPEED, finishFlush: constants.Z_SYNC_FLUSH };

/** One gzip member, because some clients read no further than the first. */
export function* gzipInSteps(text: Uint8Array): Steps<Buffer> {
  const parts: Uint8Array[] = [HEADER];
  let checksum = 0;
  for (let at = 0; at < text.length; at += STEP_BYTES) {
    const part = text.subarray(at, at + STEP_BYTES);
    parts.push(deflateRawSync(part, PART_OPTIONS));
    checksum = crc32(part, checksum);
    yield;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum);
  trailer.writeUInt32LE(text.length, 4);
  return Buffer.concat([...parts, LAST_BLOCK, trailer]);
}

/** Whether an `Accept-Encoding` ranks gzip above plain text. As in etcd, a tie goes to plain text. */
export function prefersGzip(acceptEncoding = ''): boolean {
  let gzip = 0;
  let plain = 0;
  for (const entry of acceptEncoding.split(',')) {
    const [, name, weight = '1'] = /^([\w*]+)\s*(?:;\s*q=([01](?:\.\d*)?))?$/.exec(entry.trim()) ?? [];
    if (name === 'gzip') gzip = Math.max(gzip, Number(weight));
    else if (name === 'identity' || name === '*') plain = Math.max(plain, Number(weight));
  }
  return gzip > plain;
}
