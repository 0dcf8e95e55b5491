import { CompactedError, memoryBackend, openStore } from '@quorate/mvcc';
import { expect, test } from 'vitest';
import { decodeNode, encodeNode, nodeKey, viewOf } from '../../apply/v2/layout.ts';
import { toJson } from './exchange.ts';
import { listingText, readDirectory, restartIfOvertaken } from './listing.ts';

/** A store whose reads yield at every chance, and a way to write `/dir` anew. */
function directory() {
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: setImmediate,
    limits: { sliceMs: 0, overtakenReadMs: 0 },
  });
  const writeAndCompact = () => {
    const writing = store.begin(store.appliedIndex + 1, 1);
    for (let key = 0; key < 1_000; key++) writing.put(nodeKey(`/dir/${key}`), Buffer.of(), 0n);
    writing.commit();
    const compacting = store.begin(store.appliedIndex + 1, 1);
    compacting.compact(store.revision);
    compacting.commit();
  };
  writeAndCompact();
  return { store, writeAndCompact };
}

test.each([true, false])('a listing ends when its caller has gone; recursive: %s', async (recursive) => {
  const caller = { cancelled: false };
  const listing = readDirectory(directory().store, '/dir', recursive, caller);
  caller.cancelled = true;
  await expect(listing.then(({ length }) => length)).rejects.toThrow('nobody waits');
});

test('a listing that long outlasts a compaction fails or starts again, rather than being newer than its index', async () => {
  const { store, writeAndCompact } = directory();
  const listing = readDirectory(store, '/dir', true);
  const restarted = restartIfOvertaken(() => readDirectory(store, '/dir', false));
  writeAndCompact();
  await expect(listing.then(({ length }) => length)).rejects.toThrow(CompactedError);
  expect(await restarted).toHaveLength(1_000);
});

test('a listing gives each row as its decoded node would be given, whoever wrote it', () => {
  const indexes = { modifiedIndex: 7, createdIndex: 5 };
  const values = ['', 'plain', '{"a":"b\\\\"}\n', '<é😀\u2028>', '\0\b\x7f', '\ud800', '"'.repeat(20_000)];
  const rows = [
    ...values.map((value) => encodeNode({ value, ...indexes })),
    encodeNode({ value: 'v', expiration: '1970-01-01T00:00:09.000Z', ...indexes }),
    ...[
      '{"value":"a","key":"/forged","value":"b","modifiedIndex":7,"createdIndex":5}',
      '{"value":"\\u0041\\/","modifiedIndex":7,"createdIndex":5}',
      '{"value":"a\\","modifiedIndex":7,"createdIndex":5}',
      '{"value":"a\n","modifiedIndex":7,"createdIndex":5}',
      '{"value":"a","modifiedIndex":0,"createdIndex":5}',
      '{"value":"a","modifiedIndex":9999999999999999,"createdIndex":5}',
      '{"value":"a","modifiedIndex":7,"createdIndex":5}\n}',
    ].map((text) => Buffer.from(text)),
  ];
  const pathOf = (at: number) => `/dir/"${100 + at}`;
  const records = rows.map((value, at) => ({ key: nodeKey(pathOf(at)), value }));
  const nodes = rows.flatMap((row, at) => {
    const node = decodeNode(row);
    return node === null ? [] : [viewOf(pathOf(at), node, 0)];
  });
  const text = listingText({ path: '/dir', node: { dir: true, ...indexes }, records, nowMs: 0 });
  const node = { key: '/dir', dir: true, nodes, ...indexes };
  expect(nodes).toHaveLength(10);
  expect([...text].join('')).toBe(`${toJson({ action: 'get', node })}\n`);
});
