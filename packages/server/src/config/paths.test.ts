import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { findFlag } from './flags.ts';
import { withAbsolutePaths } from './paths.ts';

test.each(['wal-dir', 'cert-file', 'peer-crl-file', 'discovery-cacert', 'backup-to'])(
  'the path of --%s becomes absolute',
  (name) => expect(withAbsolutePaths(findFlag(name)!, 'a/b')).toBe(resolve('a/b')),
);

test.each([
  ['name', 'a'],
  ['cert-file', ''],
  ['backup-to', 's3://bucket/prefix'],
])('--%s=%s names no path', (name, text) => expect(withAbsolutePaths(findFlag(name)!, text)).toBe(text));
