import { copyFileSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { revisionKey } from '../../format/revision.ts';
import { lmdbBackend } from './backend.ts';
import { PageLoader } from './page-loader.ts';

const reads = vi.hoisted((): Buffer[] => []);
vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  const readSync = (fd: number, into: ArrayBufferView, offset: number, length: number, position: number) => {
    const bytes = fs.readSync(fd, into as DataView, offset, length, position);
    reads.push(Buffer.from(new Uint8Array(into.buffer, into.byteOffset + offset, bytes)));
    return bytes;
  };
  return { ...fs, readSync };
});

/** What `work` reads from files without a mapping. */
function readBy(work: () => unknown): Buffer {
  reads.length = 0;
  work();
  return Buffer.concat(reads);
}

const keyOf = (row: number) => revisionKey(row + 1, 0);
const valueAt = (row: number) => Buffer.alloc(row % 100 === 7 ? 10_000 : 1_000, `<${row}>`);

function open(memoryBytes: number) {
  // As if every page came from the disk.
  const usage = process.resourceUsage();
  const spy = vi
    .spyOn(process, 'resourceUsage')
    .mockImplementation(() => ({ ...usage, fsRead: usage.fsRead++ }));
  const directory = mkdtempSync(join(tmpdir(), 'page-loader-'));
  const backend = lmdbBackend({ directory, mapSizeBytes: 2 ** 30, memoryBytes });
  const writer = backend.openWriter();
  const reader = backend.openReader();
  onTestFinished(() => {
    spy.mockRestore();
    reader.close();
    writer.close();
    rmSync(directory, { recursive: true });
  });
  function fill(from: number, to: number): void {
    writer.write((tx) => {
      for (let row = from; row < to; row++) tx.put('log', keyOf(row), valueAt(row));
    });
    reader.refresh();
  }
  return { backend, reader, writer, fill, path: join(directory, 'store-000001.mdb') };
}

test.each(['reader', 'writer'])('beyond memory, a get of the %s first reads its own pages only', (who) => {
  const { reader, writer, fill } = open(1_000_000);
  const get = (key: Uint8Array) =>
    who === 'reader' ? reader.get('log', key) : writer.write((tx) => tx.get('log', key));
  const readFor = (row: number) => readBy(() => get(keyOf(row)));
  fill(0, 100);
  expect(readFor(50).length).toBeLessThan(1_000);

  fill(100, 3_000);
  for (const row of [0, 1, 7, 99, 100, 1_507, 1_508, 2_999]) {
    const read = readFor(row);
    expect(read.includes(valueAt(row)), `row ${row}`).toBe(true);
    expect(read.length).toBeLessThan(valueAt(row).length + 70_000);
  }
});

test('a scan finds each row loaded, and a short one loads few', () => {
  const { reader, fill } = open(0);
  fill(0, 3_000);
  function scan(from: number, count: number): { missed: number[]; bytes: number } {
    const missed: number[] = [];
    let row = from;
    const { length } = readBy(() =>
      reader.scan('log', { low: keyOf(from), high: null }, () => {
        if (!reads.slice(-200).some((read) => read.includes(valueAt(row)))) missed.push(row);
        return ++row < from + count;
      }),
    );
    return { missed, bytes: length };
  }
  expect(scan(500, 1_000).missed).toEqual([]);
  expect(scan(2_990, 100).missed).toEqual([]);
  expect(scan(2_020, 2).bytes).toBeLessThan(40_000);
});

test('a defragmentation loads what it copies', async () => {
  const { backend, fill } = open(0);
  fill(0, 3_000);
  reads.length = 0;
  const copy = await promisify(backend.copyCompact.bind(backend))(() => {});
  copy!.discard();
  const read = Buffer.concat(reads);
  expect([0, 1_234, 2_999].filter((row) => !read.includes(valueAt(row)))).toEqual([]);
});

test('loading pauses while nothing comes from the disk', () => {
  const { fill, path } = open(0);
  fill(0, 100);
  let diskReads = 0;
  const loader = new PageLoader(path, 0, () => diskReads);
  onTestFinished(() => loader.close());
  const loadsAmong = (gets: number) =>
    Array.from({ length: gets }, () => readBy(() => loader.load('log', keyOf(5))).includes(valueAt(5)));

  expect(loadsAmong(1_000).lastIndexOf(true)).toBe(254);
  diskReads++;
  expect(loadsAmong(16)).toContain(true);
});

test.each([0x00, 0x01, 0x0f, 0xff])('pages that have been overwritten with byte %d fail nothing', (byte) => {
  const { fill, path } = open(0);
  fill(0, 100);
  const copy = `${path}.copy`;
  copyFileSync(path, copy);
  const loader = new PageLoader(copy, 0);
  onTestFinished(() => loader.close());
  loader.load('log', keyOf(5));
  writeFileSync(copy, Buffer.alloc(statSync(path).size, byte));

  expect(() => loader.load('log', keyOf(5))).not.toThrow();
  expect(() => loader.beginScan('log', keyOf(5))!(keyOf(5))).not.toThrow();
});
