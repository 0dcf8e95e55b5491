/** Arguments of the backup commands. `tests/backup/` runs them on real backups. */
import { expect, test } from 'vitest';
import { ours } from './harness.ts';

test.each([
  ['list', 'takes one argument'],
  ['list /no/such/folder', 'there is no backup in /no/such/folder'],
  ['restore dir --to-revision=0', 'must be a positive number'],
  ['restore dir --to-revision=', 'must be a positive number'],
  ['restore dir --to-time=', 'with its zone'],
  ['restore dir --to-time=2027-01-31T14:05:00', 'with its zone'],
  ['restore dir --to-time=2027-02-30T14:05:00Z', 'with its zone'],
  ['restore dir --to-time=2027-01-31T14:05:00Z --to-revision=5', 'not both'],
  ['restore dir --bump-revision=5', '--mark-compacted required'],
])('backup %s', async (words, message) => {
  const { code, stderr } = await ours({ args: ['backup', ...words.split(' ')] });
  expect(stderr).toContain(message);
  expect(code).not.toBe(0);
});

test('an S3 server that is down is not mistaken for a member', async () => {
  const env = { AWS_ENDPOINT_URL: 'http://127.0.0.1:1', AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const { stderr } = await ours({ args: ['backup', 'list', 's3://bucket'], env });
  expect(stderr).toContain('cannot list s3://bucket/: connect ECONNREFUSED 127.0.0.1:1');
});
