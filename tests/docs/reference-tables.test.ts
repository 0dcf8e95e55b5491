import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { referencePages } from '../../scripts/reference-tables.mjs';

test.each(Object.keys(referencePages()))('%s is what `node scripts/reference-tables.mjs` writes', (path) => {
  expect(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')).toBe(referencePages()[path]);
});
