/** The files in deploy/, checked by their own tools and then run. deploy/README.md says what is left out. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { findProgram } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasConda, installFromConda } from '../clients/support/conda.ts';
import { eventually, type Program } from '../clients/support/program.ts';
import { canIsolate, runIsolated } from '../support/guide.ts';
import { buildImage, type Image, ROOT, runInImage } from './image.ts';

type Variables = Record<string, string>;

const folder = mkdtempSync(join(tmpdir(), 'quorate-deploy-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }), 300_000);

const read = (path: string): string => readFileSync(join(ROOT, 'deploy', path), 'utf8');
const hasCompose = hasConda();
const canBuild = existsSync('/etc/debian_version') && spawnSync('unshare', ['--mount', 'true']).status === 0;
if (!canBuild) console.warn('SKIPPED: the image (needs root on Debian, and namespaces)');
const canCheckUnit = canIsolate && ['systemd-analyze', 'strace', 'python3'].every(findProgram);
if (!canCheckUnit) console.warn('SKIPPED: the systemd unit (needs systemd-analyze, strace and python3)');

/** Docker Compose validates the file against its schema, and fills in the variables. */
async function composeServices(
  file: string,
  dotEnv: string,
): Promise<Record<string, { environment: Variables }>> {
  const compose = join(await installFromConda('docker-compose=5.5.1'), 'docker-compose');
  writeFileSync(join(folder, '.env'), dotEnv);
  const args = ['-f', file, '--env-file', join(folder, '.env'), 'config', '--format=json'];
  const options = { cwd: join(ROOT, 'deploy/compose'), env: {}, encoding: 'utf8' } as const;
  return JSON.parse(execFileSync(compose, args, options)).services;
}

const COMPOSE_FILES = ['compose.yaml', 'cluster.yaml'];

test.skipIf(!hasCompose).each(COMPOSE_FILES)(
  '%s takes the twelve variables, with the documented defaults',
  async (file) => {
    const example = read('compose/.env.example');
    expect(await composeServices(file, example)).toEqual(await composeServices(file, ''));
    const names = Object.keys(parseEnv(example));
    expect(names).toHaveLength(12);
    const marked = names.map((name, i) => `${name}=${50_100 + i}\n`).join('');
    const expanded = JSON.stringify(await composeServices(file, marked));
    expect(names.filter((_, i) => !expanded.includes(String(50_100 + i)))).toEqual([]);
  },
);

describe.skipIf(!canBuild)('the image', () => {
  let image: Image;
  let networks = 0;
  beforeAll(() => {
    image = buildImage(folder);
  }, 900_000);

  async function outputOf(program: Program): Promise<string> {
    expect(await program.ended, program.stderr).toBe(0);
    return program.stdout;
  }

  /** Starts a container for each host name. A loopback address stands in for each one's own network. */
  async function startCluster(hosts: [name: string, env: Variables][]) {
    const subnet = `127.${1 + (process.pid % 250)}.${++networks}`;
    const lines = hosts.map(([name], i) => `${subnet}.${i + 1} ${name}\n`);
    writeFileSync(join(image.root, 'etc/hosts'), `127.0.0.1 localhost\n${lines.join('')}`);
    const members = hosts.map(([, given], i) => {
      const address = `${subnet}.${i + 1}`;
      const text = JSON.stringify({ ...image.env, ...given });
      const env: Variables = JSON.parse(text.replace(/0\.0\.0\.0|127\.0\.0\.1/g, address));
      return { address, env, program: runInImage(image, image.command, env) };
    });
    for (const { address, program } of members) {
      await eventually(async () => {
        const answer = await fetch(`http://${address}:2379/readyz`).catch(() => null);
        expect(answer?.status, program.stderr).toBe(200);
      });
    }
    const env = {
      ETCDCTL_ENDPOINTS: `${hosts[0]![0]}:2379`,
      ETCDCTL_COMMAND_TIMEOUT: '60s',
      ETCDCTL_DIAL_TIMEOUT: '60s',
    };
    const run = (script: string) => outputOf(runInImage(image, ['sh', '-ec', script], env));
    const statuses = await run('etcdctl endpoint status --cluster');
    for (const [name] of hosts) expect(statuses).toContain(`http://${name}:2379`);
    return { members, run };
  }

  test('is small and does not run as root', async () => {
    // Here the C++ library is the host's. Debian's has 2 MB, but one with debug information has over 20.
    const size = execFileSync('du', ['-sm', '--exclude=libstdc++.so*', image.root], { encoding: 'utf8' });
    expect(Number.parseInt(size, 10)).toBeLessThan(210);
    expect(await outputOf(runInImage(image, ['node', '-p', 'process.getuid()']))).toBe('65532\n');
  });

  test('its build also makes the archive, which runs wherever it is unpacked', () => {
    const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
    // The steps before `tar` are those of the Dockerfile.
    const script = `${/tar .*/.exec(scripts.bundle)}; mkdir "$0"; tar -xzf out/quorate.tar.gz -C "$0"`;
    const target = join(folder, 'somewhere else');
    execFileSync('sh', ['-ec', script, target], { cwd: join(folder, 'build/src') });
    // A Node of the host must not be what runs.
    writeFileSync(join(target, 'node'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    const options = { env: { PATH: `${target}:/usr/bin:/bin` }, encoding: 'utf8' } as const;
    expect(execFileSync(join(target, 'quorate/bin/quorate'), ['--version'], options)).toMatch(/version: \d/i);
    expect(execFileSync(join(target, 'quorate/bin/quoratectl'), ['version'], options)).toMatch(
      /version: \d/i,
    );
  });

  test('has what passwords, snapshots and restores load on first use', async () => {
    const env = {
      ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380',
      ETCD_ADVERTISE_CLIENT_URLS: 'http://alone:2379',
    };
    const { run } = await startCluster([['alone', env]]);
    await run(
      'quoratectl user add name:password; quoratectl snapshot save a.db; quoratectl snapshot restore a.db',
    );
  });

  test.skipIf(!hasCompose).each(COMPOSE_FILES)('%s becomes healthy, and stops on SIGTERM', async (file) => {
    const services = Object.entries(await composeServices(file, ''));
    const { members } = await startCluster(services.map(([name, { environment }]) => [name, environment]));
    const { env, program } = members[0]!;
    await eventually(() => outputOf(runInImage(image, image.healthCheck, env)));
    const [pid] = /\d+/.exec(readFileSync(`/proc/${program.pid}/task/${program.pid}/children`, 'utf8'))!;
    process.kill(Number(pid), 'SIGTERM');
    await outputOf(program);
    expect(await runInImage(image, image.healthCheck, env).ended).toBe(1);
  });

  describe.skipIf(!canCheckUnit)('its bundle under the systemd unit', () => {
    const unit = () => read('systemd/quorate.service').replace('=/opt/', `=${image.root}/opt/`);
    const setting = (name: string) => new RegExp(`^${name}=(.*)`, 'm').exec(unit())![1]!;
    const analyze = (...args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' });
    const systemCalls = (name: string): string[] =>
      name.startsWith('@')
        ? analyze('syscall-filter', name)
            .stdout.match(/(?<=^ +)[@\w-]+$/gm)!
            .flatMap(systemCalls)
        : [name];

    test('systemd accepts the unit and rates its exposure at 2.0 or better', () => {
      const path = join(folder, 'quorate.service');
      writeFileSync(path, unit());
      expect(analyze('verify', '--recursive-errors=no', path)).toMatchObject({ status: 0, stderr: '' });
      const rating = analyze('security', '--offline=true', '--threshold=20', path);
      expect(rating.status, rating.stdout).toBe(0);
    });

    test('the command reports readiness and stays within the system call filter', async () => {
      const output = await runIsolated(`
        python3 -c 'from socket import *; s = socket(AF_UNIX, SOCK_DGRAM); s.bind("notify"); print(s.recv(99))' &
        reader=$!
        until [ -e notify ]; do sleep 0.1; done
        NOTIFY_SOCKET=$PWD/notify strace -f -c -U name -o calls ${setting('ExecStart')} &
        wait $reader
        export ETCDCTL_COMMAND_TIMEOUT=60s ETCDCTL_DIAL_TIMEOUT=60s
        quoratectl user add name:password; quoratectl defrag; quoratectl snapshot save a.db
        kill $(cat /proc/$!/task/$!/children); wait
        sed 's/^/call /' calls`);
      expect(output).toContain('READY=1');
      const made = output.match(/(?<=^call +)(?!syscall|total)\w+/gm)!;
      expect(made).toContain('fdatasync');
      const allowed = setting('SystemCallFilter').split(' ').flatMap(systemCalls);
      expect(made.filter((name) => !allowed.includes(name))).toEqual([]);
    });
  });
});
