/**
 * The parts of the executable that it imports dynamically. They lie in one file, which stays open: so they
 * take no memory until they are used, and still load when descriptors have run out or the package was
 * replaced.
 *
 *     index: one line of JSON, padded to INDEX_BYTES | source | source | ...
 *
 * Gain: With all parts in the script, an idle member holds 44 MiB instead of 34. With a file for each, a
 * member that has no descriptor left could not answer its first health check.
 *
 * Fallback: None is needed, because it stands in for Node's loader through public functions only.
 *
 * Test: `test/lazy-parts.slow.test.ts` fails if these functions change.
 */
import { openSync, readSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import { crc32 } from 'node:zlib';

const INDEX_BYTES = 4096;
const PARAMETERS = ['module', 'exports', 'require', '__filename', '__dirname'];

type Place = readonly [offset: number, length: number, checksum: number];

export const partsFileOf = (script: string): string => `${script}.parts`;

/** @param parts CommonJS sources by file name */
export function packParts(parts: ReadonlyMap<string, string>): Buffer {
  const places: [id: string, place: Place][] = [];
  let offset = INDEX_BYTES;
  for (const [name, source] of parts) {
    const length = Buffer.byteLength(source);
    places.push([`./${name}`, [offset, length, crc32(source)]]);
    offset += length;
  }
  const index = `${JSON.stringify(places).padEnd(INDEX_BYTES - 1)}\n`;
  if (Buffer.byteLength(index) > INDEX_BYTES) throw new RangeError('the index of the parts is too long');
  return Buffer.from([index, ...parts.values()].join(''));
}

/**
 * The `require` of a script and of its parts.
 * @param exported what the parts get when they require the script
 */
export function requireWithParts(script: string, exported: object): NodeJS.Require {
  const file = partsFileOf(script);
  const descriptor = openSync(file, 'r');
  const read = (offset: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    readSync(descriptor, bytes, 0, length, offset);
    return bytes;
  };
  const places = new Map<string, Place>(JSON.parse(read(0, INDEX_BYTES).toString()));
  const loaded = new Map([[`./${basename(script)}`, { exports: exported }]]);
  const loadOther = createRequire(script);

  function run(id: string, [offset, length, checksum]: Place): object {
    const source = read(offset, length);
    if (crc32(source) !== checksum) throw new Error(`${file} is damaged, or was overwritten since the start`);
    const part = { exports: {} };
    // A part is registered before it runs, because parts may require each other.
    loaded.set(id, part);
    try {
      const body = compileFunction(source.toString(), PARAMETERS, { filename: `${file}/${basename(id)}` });
      body(part, part.exports, load, script, dirname(script));
    } catch (error) {
      loaded.delete(id);
      throw error;
    }
    return part.exports;
  }

  const load: NodeJS.Require = Object.assign((id: string) => {
    const place = places.get(id);
    return loaded.get(id)?.exports ?? (place === undefined ? loadOther(id) : run(id, place));
  }, loadOther);
  return load;
}
