/** A smoke test of every kind of case against Quorate. It is too small to give meaningful figures. */

import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import type { Run } from './figures.ts';
import { buildGoGenerator } from './go-generator.ts';

const GO_CASES = [
  'production: 5 kB',
  'clientv3: range of 100 keys',
  'clientv3: txn, compare and put, 64 clients',
  'lists: a namespace of 250 pods',
  'lists: all keys without values',
  'lists: all pods as a stream',
  'history: a watch of one key resumes, 4 clients',
  'history: the count of keys created 20 times',
  'history: puts of about 6 kB after six compactions',
  'beside a scan: get, 1 client',
  'beside 3 saves: put, 1 client',
  'steady: 50 calls a second',
  'clientv3: a queue, 8 clients',
  'clientv3: /metrics',
  'large: a watched delete of 400k keys',
  'cluster: one lock, 32 clients',
  'apart: renewal, 64 clients',
  'clientv3: 100 watchers of a prefix',
  'clientv3: memory, 40,000 puts and reads',
  'scale: 100,000 idle watches, 1,000 connections',
  'scale: 10,000 TLS connections',
  'scale: 3,000 clients connect beside scans',
];

const CASES = [
  ...((await buildGoGenerator()) === null ? [] : GO_CASES),
  'put, 64 clients',
  'put over TLS, 64 clients',
  'put as one of 10,000 users, 64 clients',
  'repeated login, 64 clients',
  'put, 256 clients, with backups',
  'mixed 90 % get, 10 % put, 256 clients',
  'list of 100k keys in pages of 500, fixed revision',
  'put, 64 clients, beside lists of 100k keys',
  'txn: compare and put, 256 clients',
  'lease keep-alive, 64 clients, 1,000 leases',
  'watch: 100 on a prefix, 200 puts/s',
  'put of 64 kB, 64 clients',
  'put, 64 clients, 1M keys, beside compactions',
  'put, 64 clients, beside the compaction of 1M revisions',
  'put, 64 clients, 1M keys, beside snapshots',
  'put, 64 clients, 1M keys, beside defragmentation',
  'put, 64 clients at all of three members',
  'at rest, empty',
  'restart, 100k keys',
];

it('pnpm bench --quick runs every kind of case', { timeout: 400_000 }, async () => {
  const out = mkdtempSync(join(tmpdir(), 'bench-test-'));
  try {
    const escaped = CASES.map((name) => RegExp.escape(name));
    await promisify(execFile)(process.execPath, [
      '--conditions=@quorate/source',
      fileURLToPath(new URL('./run.ts', import.meta.url)),
      '--quick',
      '--servers=quorate,null',
      `--only=^(${escaped.join('|')}|sdk: get, 64 callers)$`,
      `--out=${out}`,
    ]);
    const { runs } = JSON.parse(readFileSync(join(out, 'unpinned.json'), 'utf8')) as { runs: Run[] };
    const ours = runs.filter(({ server }) => server === 'quorate');
    expect(ours.map(({ name }) => name).sort()).toEqual([...CASES].sort());
    for (const { server, name, figures, failure } of runs) {
      expect(failure).toBeUndefined();
      expect(figures.failed ?? 0).toBe(0);
      if (figures.perSec !== undefined) expect(figures.perSec, `${server}, ${name}`).toBeGreaterThan(0);
    }
    const table = readFileSync(join(out, 'unpinned.md'), 'utf8');
    for (const name of CASES) expect(table).toContain(name);
    expect(readFileSync(join(out, 'sdk.md'), 'utf8')).toMatch(
      /sdk: get, 64 callers \| [1-9][\d,]* \| etcd3 \| [1-9]/,
    );
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
});
