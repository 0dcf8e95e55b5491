import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ReusableFrame } from '../backend/reusable-frame.ts';
import {
  ANNOTATED,
  CHECKSUM_BYTES,
  FIXED_BYTES,
  RecordFields,
  recordBytes,
  writeRecord,
} from '../format/log-record.ts';
import { StoredEvent } from '../records/stored-event.ts';
import { isIntact, sealRecord } from './record-checksum.ts';

const frameOf = (bytes: Uint8Array) => new ReusableFrame().show(bytes, 0, bytes.length);

function sealed(more: Partial<RecordFields>): Uint8Array {
  const usual = { key: Buffer.from('a'), value: Buffer.from('x'), main: 2, createRevision: 2, version: 1 };
  const fields = Object.assign(new RecordFields(), usual, more);
  const record = new Uint8Array(recordBytes(fields));
  writeRecord(record, 0, fields);
  sealRecord(frameOf(record), fields.main, fields.sub);
  return record;
}

const LINKED = { main: 300, sub: 1, depth: 9, previousMain: 200, jumpMain: 100, lease: -1n };
const LARGE = Buffer.alloc(2_048, 'v');

test.each([
  ['a small record', LINKED],
  ['a tombstone', { ...LINKED, tombstone: true, value: Buffer.of(), lease: 0n }],
  ['a large record', { ...LINKED, value: LARGE }],
])('case-23 every changed bit and every cut of %s is noticed', (_, fields) => {
  const record = sealed(fields);
  const passes = (bytes: Uint8Array) => isIntact(frameOf(bytes), 300, 1, true);
  expect(passes(record)).toBe(true);
  const missed: string[] = [];
  for (let at = 0; at < record.length; at++) {
    if (passes(record.subarray(0, at))) missed.push(`cut at ${at}`);
    for (let bit = 0; bit < 8; bit++) {
      record[at]! ^= 1 << bit;
      if (passes(record)) missed.push(`bit ${bit} of byte ${at}`);
      record[at]! ^= 1 << bit;
    }
  }
  expect(missed).toEqual([]);
});

test.each([
  [301, 1],
  [300, 0],
  [300 + 2 ** 32, 1],
])('a record of revision 300.1 does not pass for %i.%i', (main, sub) => {
  expect(isIntact(frameOf(sealed(LINKED)), main, sub, true)).toBe(false);
});

test('a check that leaves out a large value covers all the rest', () => {
  const record = sealed({ ...LINKED, value: LARGE });
  const unchecked = record.filter((byte, at) => isIntact(frameOf(record.with(at, byte ^ 1)), 300, 1, false));
  expect(unchecked).toEqual(new Uint8Array(LARGE));
});

test('an annotation is covered by the checksum, and is no part of the event', () => {
  const plain = sealed({});
  const annotated = Uint8Array.of(
    ...plain.subarray(0, FIXED_BYTES),
    3,
    7,
    8,
    9,
    ...plain.subarray(FIXED_BYTES),
  );
  annotated[CHECKSUM_BYTES]! |= ANNOTATED;
  sealRecord(frameOf(annotated), 2, 0);
  expect(isIntact(frameOf(annotated), 2, 0, true)).toBe(true);
  expect(isIntact(frameOf(annotated.with(FIXED_BYTES + 1, 0)), 2, 0, true)).toBe(false);
  expect(new StoredEvent(frameOf(annotated), 0).encoded).toEqual(new StoredEvent(frameOf(plain), 0).encoded);
});

test('a record has the bytes of the example in STORE-FORMAT.md', () => {
  const text = readFileSync(new URL('../../STORE-FORMAT.md', import.meta.url), 'utf8');
  const lines = /```example\n([^`]*)```/.exec(text)![1]!.trim().split('\n');
  const documented = lines.map((line) => line.split('  ')[0]!.replaceAll(' ', '')).join('');
  expect(Buffer.from(sealed({})).toString('hex')).toBe(documented);
});
