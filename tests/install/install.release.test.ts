/** The ways to install that the docs show, each into an empty project outside the checkout. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts, startQuorate } from '@quorate/testing';
import { spawnBound } from '@quorate/testing/child';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { copyCheckout } from '../support/checkout.ts';
import { complaints } from '../support/compile.ts';
import { canIsolate, codeBlocks, runIsolated } from '../support/guide.ts';
import { publishToLoopback, type Registry } from './registry.ts';

const ROOT = new URL('../..', import.meta.url).pathname;
const PNPM = join(ROOT, 'node_modules/.bin/pnpm');
const top = mkdtempSync(join(tmpdir(), 'quorate-install-'));
afterAll(() => rmSync(top, { recursive: true, force: true }), 300_000);

/** A user's environment has none of this checkout's programs but Node. */
const env = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(npm_(?!config_(registry|cache))|NODE_(ENV|PATH))/.test(name),
    ),
  ),
  PATH: [
    dirname(process.execPath),
    ...process.env.PATH.split(':').filter((path) => !path.startsWith(ROOT)),
  ].join(':'),
  // The copy of the repository is built from the same sources, so it may reuse this build.
  TURBO_CACHE_DIR: join(ROOT, '.turbo/cache'),
};
const run = async (cwd, program, ...words) =>
  (await promisify(execFile)(program, words, { cwd, env })).stdout;
const npmInstall = (project, ...what) =>
  run(project, 'npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', ...what);

function emptyProject(name) {
  mkdirSync(join(top, name));
  writeFileSync(join(top, name, 'package.json'), '{"private":true,"type":"module"}');
  return join(top, name);
}

const PROGRAM = `import { startQuorate } from 'quorate';
import { connect } from 'quorate/client';
import { Counter } from 'quorate/client/recipes';

await using server = await startQuorate({ dataDir: './embedded' });
await using client = connect(server.addresses[0]!);
await client.kv.put('color', 'blue');
const text: string | undefined = (await client.kv.get('color'))?.text;
console.log(text, await new Counter(client, 'visits').add(2));
`;

const VITE = join(
  createRequire(join(ROOT, 'packages/console/')).resolve('vite/package.json'),
  '../bin/vite.js',
);

/** Every public subpath loads, and Vite builds a page with the web client and without a warning. */
async function expectSdkIsWhole(project, sdk) {
  const imports = ['', '/web', '/core', '/recipes'].map((path) => `await import('${sdk}${path}');`);
  await run(project, 'node', '--input-type=module', '-e', imports.join(''));
  const script = `import { connect } from '${sdk}';
import { Counter } from '${sdk}/recipes';
await new Counter(connect(location.origin), 'visits').add(1);`;
  writeFileSync(join(project, 'index.html'), `<script type="module">${script}</script>`);
  const words = [VITE, 'build', '--logLevel=warn'];
  const { stdout, stderr } = await promisify(execFile)('node', words, { cwd: project, env });
  expect(stdout + stderr).toBe('');
  const scripts = globSync(join(project, 'dist/assets/*.js')).map((path) => readFileSync(path, 'utf8'));
  const has = (word) => scripts.some((text) => text.includes(word));
  expect([has('WebSocket'), has('grpc-js')]).toEqual([true, false]);
}

/** The server, both names of the command line, the offline tools, the embedded server and the typed SDK. */
async function expectEverythingWorks(project) {
  const [clientUrl, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const bin = (name) => join(project, 'node_modules/.bin', name);
  const flags = [
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
  ];
  const server = spawnBound(bin('quorate'), flags, { cwd: project, env });
  server.stderr.resume();
  const ended = once(server, 'exit');
  const ctl = (name, line) =>
    run(
      project,
      bin(name),
      `--endpoints=${clientUrl}`,
      '--command-timeout=60s',
      '--dial-timeout=60s',
      ...line.split(' '),
    );
  try {
    expect(await ctl('ctl', 'put k v')).toBe('OK\n');
    expect(await ctl('quoratectl', 'get k')).toBe('k\nv\n');
    await ctl('ctl', 'defrag');
    // These load their code on first use.
    await ctl('ctl', 'user add name:password');
    const range = await fetch(`${clientUrl}/v3/kv/range`, { method: 'POST', body: '{"key":"aw=="}' });
    expect(await range.json()).toMatchObject({ count: '1' });
    expect(await (await fetch(`${clientUrl}/metrics`)).text()).toContain('etcd_server_has_leader 1');
    await ctl('ctl', 'snapshot save saved.db');
    await ctl('ctl', 'snapshot restore saved.db --data-dir restored');
    expect(await ctl('ctl', 'wal verify restored')).not.toBe('');
  } finally {
    server.kill();
    await ended;
  }
  // Like etcd, the server shuts down gracefully and then exits by the signal it received.
  expect(server.signalCode).toBe('SIGTERM');
  writeFileSync(join(project, 'program.ts'), PROGRAM);
  expect(await run(project, 'node', 'program.ts')).toBe('blue 2\n');
  expect(complaints(project, ['program.ts'], { typeRoots: [join(ROOT, 'node_modules/@types')] })).toEqual([]);
  await expectSdkIsWhole(project, 'quorate/client');
}

test('the client alone, from a fresh clone that is gone afterwards', async () => {
  const clone = join(top, 'a clone');
  mkdirSync(clone);
  copyCheckout(clone);
  const project = emptyProject('client');
  await run(project, 'sh', '-c', 'npm install --no-audit $(node "$0/scripts/vendor.mjs" client)', clone);
  expect(existsSync(join(clone, 'packages/server/dist'))).toBe(false);
  for (const folder of [clone, join(project, 'node_modules')]) rmSync(folder, { recursive: true });
  await run(project, 'npm', 'ci', '--prefer-offline', '--no-audit');
  expect(readdirSync(join(project, 'node_modules/@quorate'))).toEqual([
    'client',
    'go-compat',
    'procedures',
    'proto',
    'runtime',
  ]);
  expect(existsSync(join(project, 'node_modules/lmdb'))).toBe(false);
  await expectSdkIsWhole(project, '@quorate/client');

  const server = await startQuorate();
  onTestFinished(() => server.stop());
  const program = `import { connect } from '@quorate/client';
await using client = connect('${server.endpoint}');
await client.kv.put('color', 'blue');
console.log((await client.kv.get('color'))?.text);`;
  writeFileSync(join(project, 'program.ts'), program);
  expect(await run(project, 'node', 'program.ts')).toBe('blue\n');
  expect(complaints(project, ['program.ts'], { typeRoots: [join(ROOT, 'node_modules/@types')] })).toEqual([]);
});

test('a project with the client alone gets the test cluster from `vendor.mjs`', async () => {
  const project = emptyProject('tests');
  const script = `npm install --prefer-offline --no-audit $(node "$0" client)
    npm install --prefer-offline --no-audit --save-dev $(node "$0" quorate)`;
  await run(project, 'sh', '-ec', script, join(ROOT, 'scripts/vendor.mjs'));
  const program = `import { startTestCluster } from 'quorate/testing';
    import { prefix } from '@quorate/client';
    await using cluster = await startTestCluster();
    await cluster.client.kv.put('color', 'blue');
    console.log(await cluster.client.kv.count(prefix('c')));`;
  expect(await run(project, 'node', '--input-type=module', '-e', program)).toBe('1\n');
});

const AUTHOR = '-c user.name=test -c user.email=test@example.org';
const git = (cwd, line) => run(cwd, 'git', ...line.split(' '));
const repository = join(top, 'repository');
beforeAll(async () => {
  mkdirSync(repository);
  copyCheckout(repository);
  for (const line of ['init -q -b main', 'add -A', `${AUTHOR} commit -qm copy`]) await git(repository, line);
});

describe('from the git URL', () => {
  test('with npm', async () => {
    const project = emptyProject('npm');
    await npmInstall(project, `git+file://${repository}`);
    await expectEverythingWorks(project);
    const commit = await git(repository, 'rev-parse HEAD');
    for (const name of ['quorate', 'ctl'])
      expect(await run(project, `node_modules/.bin/${name}`, '--version')).toContain(
        `+${commit.slice(0, 8)}\n`,
      );
  });

  test('with pnpm', async () => {
    const project = emptyProject('pnpm');
    // pnpm runs `pnpm install` in its copy of the repository, so it must be on the PATH, as a user's is.
    const bin = emptyProject('bin');
    writeFileSync(join(bin, 'pnpm'), `#!/bin/sh\nexec '${PNPM}' "$@"\n`, { mode: 0o755 });
    const add = ['pnpm', 'add', '--dangerously-allow-all-builds', `git+file://${repository}`];
    await run(project, 'env', `PATH=${bin}:${env.PATH}`, ...add);
    await expectEverythingWorks(project);
  });
});

describe.skipIf(!canIsolate)('from a registry, after a release', () => {
  let registry: Registry;
  beforeAll(async () => {
    // This is how git is set up on Windows.
    await git(top, 'clone -q -c core.autocrlf=true repository released');
    const clone = join(top, 'released');
    // The smallest set-up brings the tools. New versions would outdate a whole build.
    await run(clone, 'node', 'scripts/setup.mjs', 'packages/raft');
    await run(clone, 'node', 'scripts/version.mjs');
    for (const line of ['add -A', `${AUTHOR} commit -qm release --allow-empty`]) await git(clone, line);
    await run(clone, 'node', 'scripts/setup.mjs');
    registry = await publishToLoopback(clone, join(top, 'registry'));
  }, 1_800_000);
  afterAll(() => registry?.[Symbol.asyncDispose]());

  /** Without `--prefer-offline`, because npm may remember another run's packages at the same port. */
  const install = (project, ...what) => run(project, 'npm', 'install', '--no-audit', '--no-fund', ...what);
  async function projectWith(name, ...what) {
    const project = emptyProject(name);
    writeFileSync(join(project, '.npmrc'), `registry=${registry.url}\n`);
    await install(project, ...what);
    return project;
  }

  test('every package is there', async () => {
    const names = readdirSync(join(ROOT, 'packages')).map((name) => `@quorate/${name}`);
    for (const name of ['quorate', ...names]) {
      const answer = await (await fetch(registry.url + name)).json();
      expect(answer).toMatchObject({ name, 'dist-tags': { latest: expect.not.stringMatching(/^0\.0\.0$/) } });
    }
  });

  test('the client, and beside it `quorate dev`, `ctl` and all the rest', async () => {
    const project = await projectWith('first-steps', '@quorate/client');
    await install(project, '--save-dev', 'quorate');
    await run(project, 'node', join(ROOT, 'tests/install/tour.ts'), '@quorate/client');
    for (const name of ['quorate', 'ctl'])
      expect(await run(project, 'npx', name, '--version')).toMatch(/version: \d+\.\d+\.\d+/i);
    expect(registry.asked).toContain('quorate');
    expect(registry.asked).not.toContain('ctl');
    await expectEverythingWorks(project);
  });

  test("the README's example of Raft counts on from its last run", async () => {
    const project = await projectWith('raft', '@quorate/raft-node');
    const { code } = codeBlocks(join(ROOT, 'README.md')).find(({ code }) => code.includes('startRaftNode('))!;
    writeFileSync(join(project, 'counter.ts'), code);
    expect(await runIsolated(`cd '${project}'; node counter.ts; node counter.ts`)).toBe('5\n10\n');
  });

  test('the adapters can be added to a project that has nothing else of ours', async () => {
    const project = await projectWith('adapters', '@quorate/adapters', 'keyv@6');
    const program = "console.log(typeof (await import('@quorate/adapters/keyv')).createKeyv)";
    expect(await run(project, 'node', '--input-type=module', '-e', program)).toBe('function\n');
  });

  test('the command line needs only the client, and says what its offline commands lack', async () => {
    const project = await projectWith('ctl', '@quorate/ctl');
    expect(readdirSync(join(project, 'node_modules/@quorate'))).toEqual([
      'client',
      'ctl',
      'go-compat',
      'procedures',
      'proto',
      'runtime',
    ]);
    expect(existsSync(join(project, 'node_modules/lmdb'))).toBe(false);
    expect(await run(project, 'npx', '--no', 'ctl', 'version')).toMatch(/version: \d+\.\d+\.\d+/);
    for (const line of ['snapshot status saved.db', 'wal verify data'])
      await expect(run(project, 'node_modules/.bin/ctl', ...line.split(' '))).rejects.toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/^Error: .*install the package @quorate\/offline/),
      });
  });
});
