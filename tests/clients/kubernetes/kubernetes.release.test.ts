/**
 * Kubernetes on ours: its own tests of its storage, and its watch cache with many watchers while the leader
 * dies.
 *
 * QUORATE_CLIENTS_AGAINST=etcd runs all of it on the real etcd, to see whether a test asks too much.
 */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect, prefix } from '@quorate/client';
import { Cluster, findEtcd, type ServerKind, spawnBound } from '@quorate/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { buildGo } from '../../support/go.ts';
import { listTests, runTests } from './own-tests.ts';

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const kind = (process.env.QUORATE_CLIENTS_AGAINST ?? 'quorate') as ServerKind;

const MODULE = 'tests/clients/kubernetes';
/** The packages below `k8s.io/apiserver/pkg/storage` whose tests are run. */
const STORAGE_PACKAGES = ['etcd3', 'cacher'] as const;

const tests = await buildGo({
  module: MODULE,
  programs: Object.fromEntries(
    STORAGE_PACKAGES.map((name) => [name, `k8s.io/apiserver/pkg/storage/${name}`]),
  ),
  asTest: true,
});
const programs = await buildGo({ module: MODULE, programs: { watchcache: './watchcache' } });
if (programs === null) console.warn('SKIPPED: there is no Go here, so Kubernetes was not run');

/** Left out, each with its reason. */
const NOT_RUN: Readonly<Record<string, string>> = {
  TestCompact:
    'gives a compaction a tenth of a second; TestCompactConflict and TestCompactRevision do the same',
};

describe.skipIf(tests === null)("Kubernetes' own tests of its storage", () => {
  /** Some tests allow a write only a few milliseconds, which a busy machine can miss. */
  const REPEATS = 3;

  it.concurrent.each(STORAGE_PACKAGES)('%s: what passes on the real etcd passes on ours', async (name) => {
    const program = join(tests!, name);
    const all = (await listTests(program)).filter((test) => !(test in NOT_RUN));
    expect(all.length).toBeGreaterThan(50);
    const { failed } = await runTests(program, all, kind, true);
    console.log(`${name}: ${all.length - failed.length} passed, again on new servers: ${failed.join(' ')}`);
    const onlyOurs: string[] = [];
    for (const test of failed) {
      let result = await runTests(program, [test], kind, false);
      for (let repeat = 0; repeat < REPEATS && result.failed.length > 0; repeat++)
        result = await runTests(program, result.failed, kind, false);
      if (result.failed.length === 0) continue;
      const passesOnEtcd =
        findEtcd() === null || (await runTests(program, result.failed, 'etcd', false)).failed.length === 0;
      if (passesOnEtcd) onlyOurs.push(`${result.failed}\n${result.output.slice(-20_000)}`);
    }
    expect(onlyOurs).toEqual([]);
  });
});

describe.skipIf(programs === null)("an API server's watch cache on three members", () => {
  const WATCHERS = 200;
  const OBJECTS = Math.round(5_000 * scale);

  it(`loses no object and no event of ${WATCHERS} watchers when the leader dies`, async () => {
    const cluster = await Cluster.start({ kind, size: 3 });
    onTestFinished(() => cluster.stop());
    const members = cluster.members.map(({ directEndpoint }) => `http://${directEndpoint}`);
    const child = spawnBound(join(programs!, 'watchcache'), [`${WATCHERS}`, `${OBJECTS}`, ...members], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let log = '';
    child.stderr.on('data', (chunk: Buffer) => {
      log = (log + chunk.toString()).slice(-65_536);
    });
    let result = '';
    for await (const line of createInterface(child.stdout)) {
      if (line === 'a third') await (await cluster.waitForLeader()).end('SIGKILL');
      else result = line;
    }
    console.log(`${kind}: ${result}`);
    expect(result, log).toMatch(new RegExp(`^${OBJECTS} objects, ${WATCHERS} watchers saw each once`));

    const client = connect({ endpoints: cluster.running().map(({ directEndpoint }) => directEndpoint) });
    onTestFinished(() => client.close());
    expect(await client.kv.count(prefix('/registry/pods/'))).toBe(OBJECTS);
  });
});
