/**
 * Runs a CommonJS file with a code cache that is taken after start-up.
 *
 * Node's own compile cache is taken before a module runs, so it lacks every function that V8 compiles on its
 * first call. V8 checks that a cache fits its version and flags, but not that it is intact or belongs to the
 * source. So the cache file begins with a CRC-32 of both.
 *
 *     checksum (4)   coverage (4)   V8's code cache
 *
 * Gain: With a cache that is taken as Node's is, a start needs 40 to 60 ms more CPU time, which is a fifth of
 * a restart.
 *
 * Fallback: The script is compiled from its source if the cache is missing or V8 rejects it.
 *
 * Test: `test/cached-script.slow.test.ts` fails if V8 no longer accepts such a cache.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;
/** With this field, the code lies on a word boundary, which spares V8 a copy. */
const COVERAGE_BYTES = 4;
const NO_COVERAGE = -1;

export class CachedScript {
  readonly #file: string;
  readonly #cacheFile: string | null;
  readonly #sourceChecksum: number;
  readonly #script: Script;
  /** The coverage of the cache that V8 has accepted, if any. */
  readonly #coverage: number;

  /** @param cacheFolder must not be writable by other users; null for no cache */
  constructor(file: string, cacheFolder: string | null) {
    const source = Buffer.concat([
      Buffer.from('(function (exports, require, __filename, __dirname) {'),
      readFileSync(file),
      Buffer.from('\n})'),
    ]);
    this.#file = file;
    this.#cacheFile = cacheFolder === null ? null : join(cacheFolder, `${basename(file)}-${crc32(file)}`);
    this.#sourceChecksum = crc32(source);
    const cache = this.#readCache();
    const cachedData = cache?.subarray(COVERAGE_BYTES);
    this.#script = new Script(source.toString(), { filename: file, cachedData });
    this.#coverage = this.isCached ? cache!.readUInt32BE() : NO_COVERAGE;
  }

  /** Whether an earlier run's compiled code was found and accepted. */
  get isCached(): boolean {
    return this.#script.cachedDataRejected === false;
  }

  /** The arguments are the script's `exports` and `require`. */
  run(exported: object, load: NodeJS.Require): void {
    const file = this.#file;
    this.#script.runInThisContext()(exported, load, file, dirname(file));
  }

  /**
   * Saves all that has been compiled so far, unless the cache covers as much. Never throws, because the cache
   * is optional.
   * @param coverage a whole number that ranks runs by how much of the script they have needed
   */
  saveCache(coverage: number): void {
    if (this.#cacheFile === null || coverage <= this.#coverage) return;
    const bytes = Buffer.concat([
      Buffer.alloc(CHECKSUM_BYTES + COVERAGE_BYTES),
      this.#script.createCachedData(),
    ]);
    bytes.writeUInt32BE(coverage, CHECKSUM_BYTES);
    bytes.writeUInt32BE(crc32(bytes.subarray(CHECKSUM_BYTES), this.#sourceChecksum));
    try {
      writeFileSync(this.#cacheFile, bytes, { mode: 0o600 });
    } catch {
      // A partly written file fails its checksum, as does one that two processes wrote at once.
    }
  }

  /** Returns the coverage and the code, unless the file is missing or damaged. */
  #readCache(): Buffer | undefined {
    if (this.#cacheFile === null) return undefined;
    try {
      const bytes = readFileSync(this.#cacheFile);
      const cache = bytes.subarray(CHECKSUM_BYTES);
      return bytes.readUInt32BE() === crc32(cache, this.#sourceChecksum) ? cache : undefined;
    } catch {
      return undefined;
    }
  }
}
