/**
 * Our HPACK against hpack.js (used in tests only): the same lists through its compressor and our decoder,
 * ours and its decompressor, over connections that keep their tables; and damaged blocks, on which both must
 * agree.
 */
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { HpackDecoder } from '../src/hpack/decoder.ts';
import { type FieldPair, HpackEncoder } from '../src/hpack/encoder.ts';
import { below, type Random, seededRandom } from './support/random.ts';

interface Field {
  readonly name: string;
  readonly value: string;
  readonly neverIndex?: boolean;
  readonly index?: boolean;
  readonly incremental?: boolean;
}
interface Coder {
  write(input: readonly Field[] | Buffer): void;
  /** Throws on an invalid block, because there is no 'error' listener. */
  execute(): void;
  read(): Field & Buffer;
}
const hpackJs = createRequire(import.meta.url)('hpack.js') as {
  compressor: { create(options: object): Coder };
  decompressor: { create(options: object): Coder };
};

const seed = Number(process.env.QUORATE_SEED ?? 7541);
const ROUNDS = 300;
const names = [
  ':method',
  ':path',
  ':authority',
  'content-type',
  'user-agent',
  'grpc-timeout',
  'token',
  'x-a',
  'accept',
  'cookie',
];
const text = (random: Random) => {
  const bound = random() < 0.1 ? 300 : 20;
  return Array.from({ length: below(random, bound) }, () =>
    String.fromCharCode(0x20 + below(random, 95)),
  ).join('');
};
const values = Array.from({ length: 12 }, (_, at) => text(seededRandom(at)));

function fieldList(random: Random): FieldPair[] {
  return Array.from({ length: 1 + below(random, 10) }, () => [
    random() < 0.8 ? names[below(random, names.length)]! : `x-${below(random, 1_000)}`,
    random() < 0.7 ? values[below(random, values.length)]! : text(random),
  ]);
}

function readAll(coder: Coder): FieldPair[] {
  const fields: FieldPair[] = [];
  for (let field: Field | null = coder.read(); field; field = coder.read())
    fields.push([field.name, field.value]);
  return fields;
}

function theirBlock(coder: Coder, fields: readonly FieldPair[], random: Random): Buffer {
  coder.write(
    fields.map(([name, value]) => ({ name, value, incremental: random() < 0.6, neverIndex: random() < 0.1 })),
  );
  const parts: Buffer[] = [];
  for (let part: Buffer | null = coder.read(); part; part = coder.read()) parts.push(part);
  return Buffer.concat(parts);
}

test(`what hpack.js encodes we decode, over ${ROUNDS} connections (seed ${seed})`, () => {
  for (let round = 0; round < ROUNDS; round++) {
    const random = seededRandom(seed + round);
    const theirs = hpackJs.compressor.create({ table: { maxSize: 4096 } });
    const ours = new HpackDecoder({ maxTableBytes: 4096, maxListBytes: 1 << 20 });
    for (let block = 0; block < 20; block++) {
      const fields = fieldList(random);
      const bytes = theirBlock(theirs, fields, random);
      const decoded = ours.decode(bytes, 0, bytes.length).map(({ name, value }) => [name, value]);
      expect(decoded, `seed ${seed + round}, block ${block}`).toEqual(fields);
    }
  }
});

test(`what we encode hpack.js decodes, while the table's size changes (seed ${seed})`, () => {
  for (let round = 0; round < ROUNDS; round++) {
    const random = seededRandom(seed + round);
    const ours = new HpackEncoder();
    const theirs = hpackJs.decompressor.create({ table: { maxSize: 4096 } });
    for (let block = 0; block < 20; block++) {
      if (random() < 0.2) ours.setPeerTableSize(below(random, 4_097));
      const fields = fieldList(random);
      const update = ours.updatePending ? ours.takeUpdate() : Buffer.alloc(0);
      theirs.write(Buffer.concat([update, ours.encodeRecurring(fields)]));
      theirs.execute();
      expect(readAll(theirs), `seed ${seed + round}, block ${block}`).toEqual(fields);
    }
  }
});

test(`damaged blocks: what both accept means the same to both (seed ${seed})`, () => {
  let accepted = 0;
  let refused = 0;
  for (let round = 0; round < 3_000; round++) {
    const random = seededRandom(seed + round);
    const fields = fieldList(random);
    const bytes = theirBlock(hpackJs.compressor.create({ table: { maxSize: 4096 } }), fields, random);
    for (let flips = 1 + below(random, 3); flips > 0; flips--)
      bytes[below(random, bytes.length)]! ^= 1 << below(random, 8);
    let ours: FieldPair[] | undefined;
    try {
      const decoder = new HpackDecoder({ maxTableBytes: 4096, maxListBytes: 1 << 20 });
      ours = decoder.decode(bytes, 0, bytes.length).map(({ name, value }) => [name, value] as const);
    } catch (error) {
      expect((error as Error).name).toBe('HpackError');
      refused++;
    }
    if (ours === undefined) continue;
    accepted++;
    const theirs = hpackJs.decompressor.create({ table: { maxSize: 4096 } });
    let failed = false;
    try {
      theirs.write(bytes);
      theirs.execute();
    } catch {
      // hpack.js deviates from the RFC in places (padding, bytes above 0x7f), so compare only blocks that
      // both decoders accept.
      failed = true;
    }
    if (failed) continue;
    const ascii = ours.every(([name, value]) => /^[\x20-\x7e]*$/.test(name + value));
    if (ascii) expect(readAll(theirs), `seed ${seed + round}`).toEqual(ours);
  }
  expect(accepted).toBeGreaterThan(100);
  expect(refused).toBeGreaterThan(100);
});
