/** Commands that are cut short do not report success, and leave no damage. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { connect } from '@quorate/client';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { spawnBound } from '@quorate/testing/child';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { run } from '../src/index.ts';
import { ours } from './harness.ts';

let server: ServerProcess;
beforeAll(async () => {
  server = await startQuorate();
}, 60_000);
afterAll(() => server?.stop());

test('a closed pipe ends a command with the status of SIGPIPE', async () => {
  const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));
  const words = ['--endpoints', server.endpoint, 'put', 'key'];
  const child = spawnBound(process.execPath, ['--conditions=@quorate/source', main, ...words]);
  child.stdout.destroy();
  child.stdin.end('value');
  expect(await once(child, 'exit')).toEqual([141, null]);
});

test.runIf(process.platform === 'linux')('output that cannot be written fails with the reason', async () => {
  const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));
  const command = [process.execPath, '--conditions=@quorate/source', main, 'version'];
  const child = spawnBound('sh', ['-c', 'exec "$@" > /dev/full', 'sh', ...command]);
  const [stderr, exit] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  expect([stderr, exit]).toEqual(['Error: write /dev/stdout: no space left on device\n', [1, null]]);
});

test('an observer that cannot go on says why', async () => {
  const args = ['--endpoints', server.endpoint, '--max-request-bytes=10', 'elect', '-l', 'election'];
  expect(await ours({ args })).toEqual({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(/^Error: elect: observer lost \(.*larger than.*\)\n$/),
  });
});

test('a switch before the command does not take its name for a value', async () => {
  const args = ['--endpoints', server.endpoint, '--prefix', 'del', 'user'];
  expect(await ours({ args })).toEqual({ code: 0, stdout: '0\n', stderr: '' });
});

test('a watch prints no more until its reader has caught up', async () => {
  await using client = connect(server.endpoint);
  const { revision } = (await client.kv.put('slow', 'value')).header;
  const steps: string[] = [];
  // The command fails, which ends the watch after one event.
  await run(['--endpoints', server.endpoint, 'watch', 'slow', `--rev=${revision}`, '--', 'false'], {
    stdin: Readable.from([]),
    env: { PATH: process.env.PATH },
    stdout: () => void steps.push('printed'),
    stderr: () => void steps.push('went on'),
    drained: async () => {
      await client.kv.get('slow');
      steps.push('drained');
    },
  });
  expect(steps.slice(0, 3)).toEqual(['printed', 'drained', 'went on']);
});

describe.skipIf(process.platform === 'win32')('a signal leaves no temporary files', () => {
  function temporaryFolder(): string {
    const folder = mkdtempSync(join(tmpdir(), 'quorate-signalled-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    return folder;
  }

  function start(words: string[], env = process.env) {
    const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));
    const child = spawnBound(process.execPath, ['--conditions=@quorate/source', main, ...words], { env });
    onTestFinished(() => void child.kill('SIGKILL'));
    return { child, exited: once(child, 'exit') };
  }

  const soon = (check: () => void) => vi.waitFor(check, { timeout: 20_000, interval: 1 });

  test('of hashkv', async () => {
    const [file, folder] = [join(temporaryFolder(), 'db'), temporaryFolder()];
    expect((await ours({ args: ['--endpoints', server.endpoint, 'snapshot', 'save', file] })).code).toBe(0);
    const { child, exited } = start(['hashkv', file], { ...process.env, TMPDIR: folder });
    const scratch = () => readdirSync(folder).filter((name) => name.startsWith('quorate-hash-'));
    // A busy machine may miss the moment.
    await soon(() =>
      expect(child.exitCode === 0 || readdirSync(join(folder, scratch()[0]!)).length > 0).toBe(true),
    );
    child.kill('SIGINT');
    await exited;
    await soon(() => expect(scratch()).toEqual([]));
  }, 60_000);

  test('of a v2 backup', async () => {
    const folder = temporaryFolder();
    const silent = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
    onTestFinished(() => void silent.close());
    await once(silent, 'listening');
    const endpoint = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const folders = ['--data-dir', server.dataDirectory, '--backup-dir', join(folder, 'copy')];
    const { child, exited } = start(['v2', '-C', endpoint, 'backup', ...folders]);
    await once(silent, 'connection');
    expect(readdirSync(folder)).toHaveLength(1);
    child.kill('SIGTERM');
    expect(await exited).toEqual([null, 'SIGTERM']);
    await soon(() => expect(readdirSync(folder)).toEqual([]));
  }, 60_000);
});

describe('a command under a lock', () => {
  /** Resolves once the lock is held and a long command runs. */
  async function runLocked(ttlSec: number) {
    const interrupt = new AbortController();
    const printed = Promise.withResolvers<string>();
    let stderr = '';
    const command = ['sh', '-c', `echo $$ \${ETCD_LOCK_KEY#*/}; exec sleep 60`];
    const ended = run(['--endpoints', server.endpoint, 'lock', `--ttl=${ttlSec}`, 'job', '--', ...command], {
      stdin: Readable.from([]),
      env: { PATH: process.env.PATH },
      stdout: (bytes) => printed.resolve(Buffer.from(bytes).toString()),
      stderr: (text) => {
        stderr += text;
      },
      interrupt: interrupt.signal,
    }).then((code) => ({ code, stderr }));
    const [pid, lease] = (await printed.promise).trim().split(' ');
    return { ended, interrupt, pid: Number(pid), leaseId: BigInt(`0x${lease}`) };
  }

  const expired = { code: 1, stderr: 'Error: session expired\n' };

  test('keeps it through an interruption, and runs on', async () => {
    await using client = connect(server.endpoint);
    const { ended, interrupt, pid, leaseId } = await runLocked(600);
    interrupt.abort();
    expect(await client.kv.get(`job/${leaseId.toString(16)}`)).not.toBeNull();
    process.kill(pid, 'SIGKILL');
    expect(await ended).toEqual({ code: 137, stderr: 'Error: signal: killed\n' });
  });

  test('is terminated when the session is lost', async () => {
    await using client = connect(server.endpoint);
    const { ended, leaseId } = await runLocked(3);
    await client.lease.revoke(leaseId);
    expect(await ended).toEqual(expired);
  });

  test('fails if the lock was lost since the last renewal', async () => {
    await using client = connect(server.endpoint);
    const { ended, pid, leaseId } = await runLocked(600);
    await client.lease.revoke(leaseId);
    process.kill(pid);
    expect(await ended).toEqual(expired);
  });
});

describe('snapshot save', () => {
  function newFolder(): string {
    const folder = mkdtempSync(join(tmpdir(), 'quorate-save-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    return folder;
  }
  const save = (folder: string) =>
    ours({ args: ['--endpoints', server.endpoint, 'snapshot', 'save', join(folder, 'a.db')] });

  test('overlapping runs do not share a file', async () => {
    const folder = newFolder();
    expect(await Promise.all([save(folder), save(folder)])).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(readdirSync(folder)).toEqual(['a.db']);
  });

  test('removes what killed runs left, and nothing else', async () => {
    const folder = newFolder();
    const [abandoned, active] = ['a.db.0123abcd.part', 'a.db.4567abcd.part'];
    const others = ['a.db.mine.part', 'b.db.0123abcd.part'];
    for (const name of [abandoned, active, ...others]) writeFileSync(join(folder, name), '');
    for (const name of [abandoned, ...others]) utimesSync(join(folder, name), 0, 0);
    await save(folder);
    expect(readdirSync(folder).sort()).toEqual(['a.db', active, ...others]);
  });
});
