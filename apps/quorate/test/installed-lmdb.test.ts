import { expect, test } from 'vitest';
import manifest from '../package.json' with { type: 'json' };
import { installedLmdbUrl } from '../src/installed-lmdb.ts';

test('the manifest asks for exactly the version of lmdb that is bundled', () => {
  expect(installedLmdbUrl(manifest.dependencies.lmdb)).toMatch(/^file:.*\/lmdb\/dist\/index\.cjs$/);
});

test("the bundled code does not run with another version's addon", () => {
  expect(() => installedLmdbUrl('3.0.0')).toThrow(/^quorate needs lmdb 3\.0\.0, but \S+ is installed$/);
});
