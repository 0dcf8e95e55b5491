/**
 * Runs a CommonJS file with a code cache that is taken after start-up.
 *
 * Node's own compile cache is taken before a module runs, so it lacks every function that V8 compiles on its
 * first call. V8 checks that a cache fits its version and flags, but not that it is intact or belongs to the
 * source. So the cache file begins with a CRC-32 of both.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;

export class CachedScript {
  /** Whether an earlier run's compiled code was found and accepted. */
  readonly isCached: boolean;
  readonly #file: string;
  readonly #cacheFile: string | null;
  readonly #sourceChecksum: number;
  readonly #script: Script;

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
    this.#script = new Script(source.toString(), { filename: file, cachedData: this.#readCache() });
    this.isCached = this.#script.cachedDataRejected === false;
  }

  /** The arguments are the script's `exports` and `require`. */
  run(exported: object, load: NodeJS.Require): void {
    const file = this.#file;
    this.#script.runInThisContext()(exported, load, file, dirname(file));
  }

  /** Saves all that has been compiled so far. Never throws, because the cache is optional. */
  saveCache(): void {
    if (this.#cacheFile === null) return;
    const code = this.#script.createCachedData();
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32BE(crc32(code, this.#sourceChecksum));
    try {
      writeFileSync(this.#cacheFile, Buffer.concat([checksum, code]), { mode: 0o600 });
    } catch {
      // A partly written file fails its checksum, as does one that two processes wrote at once.
    }
  }

  #readCache(): Buffer | undefined {
    if (this.#cacheFile === null) return undefined;
    try {
      const bytes = readFileSync(this.#cacheFile);
      const code = bytes.subarray(CHECKSUM_BYTES);
      return bytes.readUInt32BE() === crc32(code, this.#sourceChecksum) ? code : undefined;
    } catch {
      return undefined;
    }
  }
}
