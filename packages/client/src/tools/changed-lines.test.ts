import { expect, test } from 'vitest';
import { changedLines } from './changed-lines.ts';

const numbered = (count: number, name: string) => Array.from({ length: count }, (_, at) => `${name} ${at}`);
const changes = (before: string[], after: string[]) =>
  changedLines(before, after).flatMap((edit) => (edit === null || edit[0] === ' ' ? [] : edit.join('')));

test('changes that lie far apart are shown as they are', () => {
  const lines = numbered(50_000, 'line');
  expect(changes(lines, lines.with(1, 'first').with(-2, 'last'))).toEqual([
    '-line 1',
    '+first',
    '-line 49998',
    '+last',
  ]);
  expect(changedLines(lines, lines)).toEqual([]);
});

test('a text that is rewritten has all its old lines and all its new ones', () => {
  expect(changes(numbered(2000, 'old'), numbered(2000, 'new'))).toHaveLength(4000);
});
