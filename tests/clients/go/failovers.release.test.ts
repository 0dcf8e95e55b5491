/** etcd's Go client works with passwords while leaders are restarted. The Go programs are the judges. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { Cluster } from '@quorate/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { buildGo } from '../../support/go.ts';

const programs = await buildGo({
  module: 'tests/clients/go',
  programs: { revocations: './revocations', restarts: './restarts' },
});
const KILLS = Math.ceil(2 * Number(process.env.QUORATE_TEST_SCALE ?? 1));
const PATIENCE = { timeout: 150_000, interval: 100 };

/** By the metrics, which need no login. */
async function leaderOf(cluster: Cluster) {
  for (const member of cluster.running()) {
    const metrics = await fetch(`http://${member.directEndpoint}/metrics`).then(
      (answer) => answer.text(),
      String,
    );
    if (metrics.includes('etcd_server_is_leader 1')) return member;
  }
  return null;
}

async function runBesideRestarts(
  program: string,
  tokens: string,
  signals: readonly ('SIGKILL' | 'SIGTERM')[],
) {
  const cluster = await Cluster.start({ kind: 'quorate', size: 3, flags: [`--auth-token=${tokens}`] });
  const client = spawn(
    join(programs!, program),
    cluster.members.map((member) => member.directEndpoint),
  );
  onTestFinished(async () => {
    client.kill('SIGKILL');
    await cluster.stop();
  });
  const closed = once(client, 'close');
  let [rounds, errors] = [0, ''];
  client.stdout.on('data', () => rounds++);
  client.stderr.on('data', (text) => (errors += text));
  const someRounds = async () => {
    const wanted = rounds + 15;
    await vi.waitUntil(() => rounds >= wanted || client.exitCode !== null, PATIENCE);
    expect(errors).toBe('');
  };
  for (let kill = 0; kill < KILLS * signals.length; kill++) {
    await someRounds();
    const leader = await vi.waitUntil(() => leaderOf(cluster), PATIENCE);
    await leader.end(signals[kill % signals.length]!);
    cluster.restart(leader);
  }
  await someRounds();
  client.stdin.end();
  expect([(await closed)[0], errors]).toEqual([0, '']);
}

// Any file will do as the secret of an HMAC.
describe.skipIf(programs === null).each([
  ['simple tokens', 'simple'],
  ['JWT', `jwt,sign-method=HS256,priv-key=${import.meta.filename}`],
])('with %s', (_, tokens) => {
  it('case-08 case-62 case-63 nothing is read or written after a revocation', () =>
    runBesideRestarts('revocations', tokens, ['SIGKILL']));

  it('watches and sessions go on', () => runBesideRestarts('restarts', tokens, ['SIGTERM', 'SIGKILL']));
});
