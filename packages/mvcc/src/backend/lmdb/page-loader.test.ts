import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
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

const keyOf = (row: number) => Buffer.from(`key ${String(row).padStart(6, '0')}`);
const valueAt = (row: number) => Buffer.alloc(row % 100 === 7 ? 10_000 : 1_000, `<${row}>`);

function open(memoryBytes: number) {
  const directory = mkdtempSync(join(tmpdir(), 'page-loader-'));
  const backend = lmdbBackend({ directory, mapSizeBytes: 2 ** 30, memoryBytes });
  const writer = backend.openWriter();
  const reader = backend.openReader();
  onTestFinished(() => {
    reader.close();
    writer.close();
    rmSync(directory, { recursive: true });
  });
  function fill(from: number, to: number): void {
    writer.write((tx) => {
      for (let row = from; row < to; row++) tx.put('runs', keyOf(row), valueAt(row));
    });
    reader.refresh();
  }
  return { reader, fill, path: join(directory, 'store-000001.mdb') };
}

test('once the file has outgrown memory, a get first reads its own pages and few others', () => {
  const { reader, fill } = open(1_000_000);
  const readFor = (row: number) => readBy(() => reader.get('runs', keyOf(row)));
  fill(0, 100);
  expect(readFor(50).length).toBeLessThan(1_000);

  fill(100, 3_000);
  for (const row of [0, 1, 7, 99, 100, 1_507, 1_508, 2_999]) {
    const read = readFor(row);
    expect(read.includes(valueAt(row)), `row ${row}`).toBe(true);
    expect(read.length).toBeLessThan(valueAt(row).length + 70_000);
  }
});

test('loading stops while gets are fast, and resumes after a slow one', () => {
  const { fill, path } = open(0);
  fill(0, 100);
  let nowMs = 0;
  const loader = new PageLoader(path, 0, () => nowMs);
  onTestFinished(() => loader.close());
  const loads = (getMs: number) =>
    readBy(() => loader.around('runs', keyOf(5), () => (nowMs += getMs))).includes(valueAt(5));

  expect(loader.isNeeded).toBe(true);
  expect(Array.from({ length: 1_000 }, () => loads(0.005)).lastIndexOf(true)).toBe(255);
  expect([loads(1), loads(0.005)]).toEqual([false, true]);
});

test('pages that hold anything at all do not fail a get', () => {
  const { fill, path } = open(0);
  fill(0, 100);
  const intact = readFileSync(path);
  const copy = `${path}.copy`;
  for (const byte of [0x00, 0x01, 0x0f, 0xff]) {
    writeFileSync(copy, intact);
    const loader = new PageLoader(copy, 0);
    expect(loader.isNeeded).toBe(true);
    writeFileSync(copy, Buffer.alloc(intact.length, byte));
    expect(loader.around('runs', keyOf(5), () => 'answer')).toBe('answer');
    loader.close();
  }
});
