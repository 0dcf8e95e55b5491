/**
 * A Bloom filter that keeps all bits of a key in one cache line. About 1 % of absent keys pass it. Filters
 * are stored, so the hash and the probes are part of the data format.
 */

const LINE_BYTES = 64;
const KEYS_PER_LINE = 50;
const PROBES = 6;

/** FNV-1a of `key[0, length)`, mixed and cut to 30 bits. */
export function filterHash(key: Uint8Array, length: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < length; at++) hash = Math.imul(hash ^ key[at]!, 0x01000193);
  return Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) >>> 2;
}

const lineOf = (filter: Uint8Array, hash: number): number =>
  (hash % (filter.length / LINE_BYTES)) * LINE_BYTES;
/** The top six bits of a probe choose a byte of the line, and the next three a bit. */
const nextProbe = (probe: number): number => Math.imul(probe, 0x9e3779b1);
const maskOf = (probe: number): number => 1 << ((probe >>> 23) & 7);

export function emptyFilter(expectedKeys: number): Uint8Array {
  return new Uint8Array(Math.ceil(expectedKeys / KEYS_PER_LINE) * LINE_BYTES);
}

export function addToFilter(filter: Uint8Array, hash: number): void {
  const line = lineOf(filter, hash);
  for (let i = 0, probe = nextProbe(hash); i < PROBES; i++, probe = nextProbe(probe))
    filter[line + (probe >>> 26)]! |= maskOf(probe);
}

export function buildFilter(hashes: readonly number[]): Uint8Array {
  const filter = emptyFilter(hashes.length);
  for (const hash of hashes) addToFilter(filter, hash);
  return filter;
}

export function mayContain(filter: Uint8Array, hash: number): boolean {
  const line = lineOf(filter, hash);
  for (let i = 0, probe = nextProbe(hash); i < PROBES; i++, probe = nextProbe(probe))
    if ((filter[line + (probe >>> 26)]! & maskOf(probe)) === 0) return false;
  return true;
}
