import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { KeyCacheReader, KeyCacheWriter } from './key-cache.ts';

function create() {
  const memory = new SharedArrayBuffer(16 * 1024);
  const reader = new KeyCacheReader(memory);
  const read = (key: string) =>
    reader.read(Buffer.from(key), (record, revision) => `${Buffer.from(record)}@${revision}`);
  return { memory, reader, writer: new KeyCacheWriter(memory), read };
}

test('through evictions and removals, a key has its newest record or none', () => {
  const { writer, read } = create();
  const model = new Map<string, string>();
  let hits = 0;
  for (let step = 1; step < 5000; step++) {
    const key = `key ${(step * step) % 211}`;
    if (read(key) !== null) hits++;
    expect([null, model.get(key)]).toContain(read(key));
    if (step % 5 === 0) {
      writer.remove(Buffer.from(key));
      model.delete(key);
    } else {
      writer.add(Buffer.from(key), Buffer.alloc(step % 200, 'v'), step);
      model.set(key, `${'v'.repeat(step % 200)}@${step}`);
    }
    expect(read(key)).toBe(model.get(key) ?? null);
  }
  expect(hits).toBeGreaterThan(500);
});

test('hardly any key is evicted while the cache is half empty', () => {
  const writer = new KeyCacheWriter(new SharedArrayBuffer(64 * 1024 * 1024));
  const keys = Array.from({ length: 100_000 }, (_, at) => Buffer.from(`/pods/${at}`));
  for (const key of keys) writer.add(key, key, 1);
  expect(keys.filter((key) => writer.state(key) === 'missing').length).toBeLessThan(20);
});

test('keys with the same hash are told apart', () => {
  const { writer, read } = create();
  writer.add(Buffer.from('declinate'), Buffer.from('one'), 1);
  expect([read('declinate'), read('macallums')]).toEqual(['one@1', null]);
  writer.add(Buffer.from('macallums'), Buffer.from('two'), 2);
  expect([read('declinate'), read('macallums')]).toEqual([null, 'two@2']);
});

test('a large record is only noted', () => {
  const { writer, reader, read } = create();
  writer.add(Buffer.from('k'), Buffer.alloc(100_000), 1);
  expect([reader.state(Buffer.from('k')), read('k')]).toEqual(['too-large', null]);
});

test('such a note outlasts a change of its key, but not many later notes', () => {
  const { writer, reader } = create();
  const [key, record] = [Buffer.from('k'), Buffer.alloc(100_000)];
  writer.add(key, record, 1);
  writer.remove(key);
  expect(reader.state(key)).toBe('too-large');
  for (let i = 0; i < writer.memory.byteLength / 16_000; i++)
    writer.add(Buffer.from(`${i}`.padEnd(1_000)), record, 2);
  expect(reader.state(key)).toBe('missing');
});

test('a copy that the writer may have overwritten is discarded', () => {
  const { writer, reader } = create();
  writer.add(Buffer.from('k'), Buffer.from('v'), 1);
  expect(reader.read(Buffer.from('k'), () => writer.clear())).toBeNull();
});

test('a reader sees whole records while another thread writes', async () => {
  const { memory, reader } = create();
  const program = `
    const { parentPort, workerData } = require('node:worker_threads');
    import(workerData.url).then(({ KeyCacheWriter }) => {
      const writer = new KeyCacheWriter(workerData.memory);
      parentPort.postMessage('started');
      for (let step = 0; step < 1e8; step++) writer.add(Buffer.of(step % 8), Buffer.alloc(500 + step % 251, step), step);
    });`;
  const url = new URL('./key-cache.ts', import.meta.url).href;
  const worker = new Worker(program, { eval: true, workerData: { memory, url } });
  onTestFinished(async () => void (await worker.terminate()));
  await once(worker, 'message');
  let [whole, torn] = [0, 0];
  for (let turn = 0; whole + torn < 30_000 && turn < 1e9; turn++) {
    const isWhole = reader.read(
      Buffer.of(turn % 8),
      (record, step) => step % 8 === turn % 8 && Buffer.alloc(500 + (step % 251), step).equals(record),
    );
    if (isWhole === true) whole++;
    else if (isWhole === false) torn++;
  }
  expect([whole, torn]).toEqual([30_000, 0]);
});
