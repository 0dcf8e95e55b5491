/** Who may connect to a cluster from `quorate init`, as certificates are revoked and members come and go. */
import { once } from 'node:events';
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { issueUserCertificate } from '@quorate/offline';
import { freePorts } from '@quorate/testing';
import { beforeAll, expect, test } from 'vitest';
import { clientAt, eventually, expectServed, probe, setupProcesses } from '../support/setup-processes.ts';

const { top, quorate, ctl, issued, signedBy } = setupProcesses();
const ports = await freePorts(11);
const portOf = (name) => ports[2 * 'abcd'.indexOf(name)];
const place = (name) => [
  ...['--host=127.0.0.1', `--name=${name}`],
  ...[`--client-port=${portOf(name)}`, `--peer-port=${ports[2 * 'abcd'.indexOf(name) + 1]}`],
];
const start = (name) => quorate(name, '--config-file', join(top, name, 'quorate.yaml'));
const running = {};
let commands: string[][];

async function run(line, name = 'a') {
  const { code, stdout, stderr } = await ctl(name, `--command-timeout=60s ${line}`);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function issue(user, folder) {
  await run(`cert issue ${user} --out=${top}/${folder}`);
  for (const name of ['a', 'b']) await expectServed(portOf(name), issued(folder));
  return issued(folder);
}

function rootOf(name) {
  const [ca, cert, key] = ['client-ca.crt', 'root.crt', 'root.key'].map((file) =>
    readFileSync(join(top, name, 'pki', file)),
  );
  return { ca, cert, key };
}

const listed = async () => JSON.parse(await run('cert list -w json'));

beforeAll(async () => {
  running.a = quorate('a', 'init', ...place('a'), `--invite-port=${ports[8]}`);
  commands = await running.a.joinCommands();
  for (const [at, name] of ['b', 'c'].entries()) {
    running[name] = quorate(name, ...commands[at], ...place(name));
    await running[name].says('joined the cluster as a voter');
  }
  await running.b.kill();
  appendFileSync(join(top, 'b/quorate.yaml'), 'transport-threads: 2\n');
  running.b = start('b');
  await running.b.says('ready to serve');
  for (const line of ['role add app', 'role grant-permission app readwrite /app/ --prefix']) await run(line);
  for (const line of ['user add app --no-password', 'user grant-role app app', 'put /app/a 1'])
    await run(line);
}, 600_000);

test('a revoked certificate loses its connections on every member, and the next one of its user stays', async () => {
  const [leaked, kept] = [await issue('app', 'leaked'), await issue('app', 'kept')];
  const open = ['a', 'b', 'c'].map((name) => probe(portOf(name), leaked));
  const stream = clientAt(portOf('b'), leaked);
  await stream.kv.put('/app/a', '2');
  expect(await Promise.all(open.map(({ isServed }) => isServed))).toEqual([true, true, true]);
  expect(await run(`cert revoke --file=${top}/leaked/client.crt`)).toMatch(/app\W+revoked/);
  await Promise.all(open.map(({ closed }) => closed));
  for (const name of ['a', 'b', 'c']) expect(await probe(portOf(name), leaked).isServed).toBe(false);
  await eventually(() => expect(stream.kv.put('/app/a', '3', { timeoutMs: 500 })).rejects.toThrow());
  await clientAt(portOf('b'), kept).kv.put('/app/a', '1');
});

test('mistakes are refused with their cause, and only root may ask', async () => {
  const errorOf = async (line) => (await ctl('a', line)).stderr;
  expect(await errorOf('cert revoke --id=0123')).toContain('no listed certificate has that id');
  expect(await errorOf(`cert issue ap --out=${top}/ap`)).toContain('there is no such user');
  expect(await errorOf('cert revoke ap')).toContain('there is no such user');
  expect(await errorOf(`cert revoke --file=${top}/kept/ca.crt`)).toContain("an authority's certificate");
  expect(await errorOf(`cert revoke --file=${top}/kept/client.key`)).toContain('client.key: ');
  expect(await errorOf(`cert revoke --file=${top}/kept`)).toContain('kept/client.crt');
  await expect(issueUserCertificate(join(top, 'a'), 'app', 60_000)).rejects.toThrow('has issued itself');
  const { certificates } = clientAt(portOf('a'), issued('kept'));
  for (const call of [
    () => certificates.list(),
    () => certificates.issue('root', '', 60_000),
    () => certificates.revoke({ user: 'root' }),
    () => certificates.rotateAuthority(),
  ])
    await expect(call()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
});

test('the JSON gateway takes a certificate as its user', async () => {
  const range = async (name, key) => {
    const options = {
      port: portOf(name),
      host: '127.0.0.1',
      method: 'POST',
      headers: { accept: '*/*' },
      agent: false,
    };
    const call = request({ ...options, ...issued('kept'), path: '/v3/kv/range' });
    return text((await once(call.end(JSON.stringify({ key: btoa(key) })), 'response'))[0]);
  };
  for (const name of ['a', 'b']) expect(await range(name, '/app/a')).toContain(`"value":"${btoa('1')}"`);
  expect(await range('a', '/other')).toContain('permission denied');
});

test("a deleted user's certificate does not serve the next user of that name", async () => {
  await run('user add ann --no-password');
  const first = await issue('ann', 'ann');
  const open = probe(portOf('a'), first);
  await run('user delete ann');
  await open.closed;
  await run('user add ann --no-password');
  await clientAt(portOf('a'), await issue('ann', 'ann-2')).cluster.memberList();
  expect(await probe(portOf('a'), first).isServed).toBe(false);
  await run('user delete ann');
});

test("root's certificates can be revoked, and the members make new ones", async () => {
  const before = [rootOf('a'), rootOf('b'), await issue('root', 'laptop')];
  await run('cert revoke root');
  for (const tls of before) await expectServed(portOf('a'), tls, false);
  for (const name of ['a', 'b', 'c'])
    await eventually(async () => expect(await probe(portOf('a'), rootOf(name)).isServed).toBe(true));
});

test('a rotation waits for a member that is down, and a member can join during its overlap', async () => {
  await running.c.kill();
  await eventually(() => run('put /app/b 1'));
  expect((await ctl('a', 'cert rotate-ca --wait=0s')).stderr).toMatch(
    /have not taken the step yet.*\bc\b.*full disk/,
  );
  expect((await ctl('a', 'cert rotate-ca --finish')).stderr).toMatch(/would be cut off: .*\bc\b/);
  const { id } = (await listed()).authority;
  running.c = start('c');
  expect(await run('cert rotate-ca --wait=2m')).toMatch(
    new RegExp(`use the authority ${id}.*new ones for: app\n`, 's'),
  );
  await expectServed(portOf('c'), issued('kept'));

  const [command] = await quorate('b', 'invite', `--invite-port=${ports[8]}`).joinCommands();
  running.d = quorate('d', ...command, ...place('d'));
  await running.d.says('joined the cluster as a voter');
  await expectServed(portOf('d'), issued('kept'));
  expect((await ctl('a', 'cert rotate-ca --finish')).stderr).toContain(
    'no certificate of the new authority: app',
  );
});

test("a removed member's folder can do nothing, and its keys are replaced although a rotation is under way", async () => {
  const before = (await listed()).authority;
  const { members } = await clientAt(portOf('a'), rootOf('a')).cluster.memberList();
  const open = probe(portOf('a'), rootOf('c'));
  expect(await open.isServed).toBe(true);
  await eventually(() => run(`member remove ${members.find(({ name }) => name === 'c').id.toString(16)}`));
  await open.closed;
  for (const tls of [rootOf('c'), await signedBy('c', 'root'), await signedBy('c', 'app')])
    expect(await probe(portOf('a'), tls).isServed).toBe(false);
  expect((await ctl('a', 'cert list')).stderr).toContain("a removed member's folder holds");
  expect((await running.c.ended).code).toBe(0);
  expect(await quorate('c', ...commands[1]).ended).toMatchObject({
    code: 1,
    output: expect.stringContaining('was removed. Erase'),
  });

  await run('cert rotate-ca --wait=2m');
  expect((await listed()).authority).toMatchObject({
    isExposed: false,
    id: expect.not.stringContaining(before.id),
  });
  const old = probe(portOf('d'), issued('kept'));
  expect(await old.isServed).toBe(true);
  const fresh = await issue('app', 'fresh');
  expect((await ctl('a', 'cert rotate-ca --finish')).stderr).toContain('cut off: app from 127.0.0.1');
  await run('cert rotate-ca --finish --yes --wait=2m');
  await old.closed;
  for (const name of ['a', 'b', 'd']) {
    await clientAt(portOf(name), fresh).kv.put('/app/a', name);
    expect(await probe(portOf(name), { ...issued('kept'), ca: fresh.ca }).isServed).toBe(false);
  }
});

test("join starts the folder's member with its first token, and refuses that of another cluster", async () => {
  await running.b.kill();
  const foreign = commands[0].with(3, `q1.${'A'.repeat(43)}.${'A'.repeat(22)}`);
  expect(await quorate('b', ...foreign).ended).toMatchObject({
    code: 1,
    output: expect.stringContaining('another cluster'),
  });
  // A recovered cluster's tokens have the same pin.
  const recovered = commands[0].with(3, commands[0][3].replace(/.{22}$/, 'A'.repeat(22)));
  for (const name of ['a', 'b'])
    expect(await quorate(name, ...recovered).ended).toMatchObject({
      code: 1,
      output: expect.stringContaining('did not join with this token'),
    });
  expect((await quorate('b', ...commands[0], '--host=127.0.0.9').ended).output).toContain(
    'quorate readdress',
  );
  running.b = quorate('b', ...commands[0]);
  await running.b.says('ready to serve');
});

test('readdress moves a stopped member, also if it was killed halfway', async () => {
  const words = ['readdress', '--host=localhost', `--client-port=${ports[9]}`, `--peer-port=${ports[10]}`];
  expect((await quorate('b', ...words).ended).output).toContain('stop it first');
  await running.b.kill();
  const cut = quorate('b', ...words);
  await cut.says('starting quorate');
  await cut.kill();
  running.b = quorate('b', ...words);
  await running.b.says('the cluster knows the new address');
  expect(await run('member list', 'b')).toContain(
    `b, https://localhost:${ports[10]}, https://localhost:${ports[9]}`,
  );
  expect(readFileSync(join(top, 'b/quorate.yaml'), 'utf8')).toContain('transport-threads: 2\n');
});

test('a certificate of the peer authority does not make a member', async () => {
  await running.d.kill();
  rmSync(join(top, 'd/data/wal/peer-key'));
  await start('d').says('has not proved that it is a member');
});
