/**
 * Has V8 scavenge before short-lived buffers cause a full collection.
 *
 * Large responses make many bytes and few objects, so the young generation does not fill. V8 then starts a
 * full collection after at most 64 MiB of buffers, but in Node 24 a scavenge only after 128 MiB. The latter
 * is a multiple of the default size of a semi-space, which can be lowered. Our threads do not use the default
 * otherwise, since each has a size of its own.
 */

/** Two semi-spaces of 1 MiB, each doubled on a 64-bit machine. */
const BYTES_PER_UNIT = 4 * 1024 * 1024;
/** That of Node 24. The flag is gone in Node 26. */
const LAST_V8_MAJOR = 13;

/**
 * The flag with which each thread scavenges after about `bytes` of new buffers.
 * @param v8Version as in `process.versions`
 * @returns null if this V8 has none
 */
export function youngBuffersFlag(bytes: number, v8Version: string): string | null {
  if (Number.parseInt(v8Version, 10) > LAST_V8_MAJOR) return null;
  return `--scavenger-max-new-space-capacity-mb=${Math.ceil(bytes / BYTES_PER_UNIT)}`;
}
