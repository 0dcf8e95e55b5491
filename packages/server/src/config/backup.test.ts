import { expect, test } from 'vitest';
import { loadConfig } from './load.ts';

test.each([
  ['/mnt/backup', { kind: 'directory', path: '/mnt/backup' }],
  ['s3://bucket', { kind: 's3', bucket: 'bucket', prefix: '' }],
  ['s3://bucket/a//b', { kind: 's3', bucket: 'bucket', prefix: 'a/b/' }],
  ['s3://bucket/prod(eu)', { kind: 's3', bucket: 'bucket', prefix: 'prod(eu)/' }],
])('--backup-to=%s', async (text, location) => {
  const intent = await loadConfig([`--backup-to=${text}`, '--backup-retention=0'], {});
  expect(intent).toMatchObject({ config: { backup: { location, retentionMs: Infinity } } });
});

test.each([
  ['backup-to', 'gs://bucket'],
  ['backup-to', 's3:/bucket'],
  ['backup-to', 's3:bucket/prefix'],
  ['backup-to', 's3://bucket/prod\\eu'],
  ['backup-to', 's3://user:password@bucket'],
  ['backup-to', 's3://bucket/../other'],
  ['backup-snapshot-interval', '0s'],
  ['backup-retention', '-1h'],
])('--%s=%s is refused', async (flag, value) => {
  await expect(loadConfig(['--backup-to=dir', `--${flag}=${value}`], {})).rejects.toThrow(`--${flag} must`);
});
