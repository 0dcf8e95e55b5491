/** The shape of the trees that the writer makes, and which rows it retains meanwhile. */
import { expect, test } from 'vitest';
import { BoltFile, bytesSource } from '../src/index.ts';
import { encodeMetaPage } from '../src/meta.ts';
import { TreeWriter } from '../src/tree-writer.ts';
import { writeTree } from './support.ts';

/** Checks what bbolt relies on when it changes a tree. @returns the first key and the height of the page */
function checkShape(file: BoltFile, id: number): { firstKey: Uint8Array; height: number } {
  const page = file.pages.page(id);
  expect(page.count).toBeGreaterThanOrEqual(page.isLeaf ? 1 : 2);
  if (page.isLeaf) return { firstKey: page.key(0), height: 0 };
  const children = Array.from({ length: page.count }, (_, at) => checkShape(file, page.child(at)!));
  const { height } = children[0]!;
  expect(children).toEqual(children.map((_, at) => ({ firstKey: page.key(at), height })));
  return { firstKey: page.key(0), height: height + 1 };
}

test.each([100, 200, 600])('every branch has two children or more, with keys of %i bytes', (keyBytes) => {
  const rows: Record<string, string> = {};
  for (let count = 1; count <= 40; count++) {
    // A row fills a leaf.
    rows[String(count).padStart(keyBytes, '0')] = 'v'.repeat(300);
    const file = new BoltFile(bytesSource(writeTree({ rows }, 512)));
    checkShape(file, file.bucket('rows')!.rootPageId);
  }
});

test("once its page is written a row is its owner's again: branches keep copies of keys, not views of rows", () => {
  const pageBytes = 512;
  const pages: Uint8Array[] = [];
  let nextId = 3;
  // Rows whose page is not written yet.
  const lent: Buffer[] = [];
  const tree = new TreeWriter({
    pageBytes,
    get nextId() {
      return nextId;
    },
    append(page) {
      pages.push(page.slice());
      nextId += page.length / pageBytes;
      const isLeaf = new DataView(page.buffer).getUint16(8, true) === 2;
      const count = new DataView(page.buffer).getUint16(10, true);
      // Simulates a caller that reuses the rows' memory.
      if (isLeaf) for (const row of lent.splice(0, count)) row.fill(0xff);
    },
  });
  const names = Array.from({ length: 500 }, (_, i) => `key-${1_000 + i}`);
  for (const name of names) {
    const row = Buffer.from(`${name}${'v'.repeat(60)}`);
    lent.push(row);
    tree.add(row.subarray(0, name.length), row.subarray(name.length), 0);
  }
  const root = tree.finish();

  // As the outermost bucket of a file.
  const meta = { pageBytes, rootPageId: root, rootSequence: 0, freelistPageId: 2, highWater: nextId };
  const metas = [0, 1].map((transactionId) => encodeMetaPage({ ...meta, transactionId }));
  const file = new BoltFile(bytesSource(Buffer.concat([...metas, new Uint8Array(pageBytes), ...pages])));
  expect([...file.root.entries()].map(({ key }) => Buffer.from(key).toString())).toEqual(names);
});

test('nothing of one page is left in the tail of the next', () => {
  const pages: Uint8Array[] = [];
  const tree = new TreeWriter({
    pageBytes: 1_024,
    nextId: 3,
    append: (page) => void pages.push(page.slice()),
  });
  tree.add(Buffer.from('a'), Buffer.alloc(980, 0xff), 0);
  tree.add(Buffer.from('b'), Buffer.alloc(100), 0);
  tree.finish();
  expect(pages.map((page) => page.includes(0xff))).toEqual([true, false, false]);
});
