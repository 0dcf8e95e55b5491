/** The shape of the trees that the writer makes. */
import { expect, test } from 'vitest';
import { BoltFile, bytesSource } from '../src/index.ts';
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
