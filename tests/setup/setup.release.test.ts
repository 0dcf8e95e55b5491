/** `quorate init`, `join` and `invite` as processes, with faults in the join. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { connect as connectTcp, createServer } from 'node:net';
import { join } from 'node:path';
import { Pki } from '@quorate/server/pki';
import { freePorts } from '@quorate/testing';
import { describe, expect, test } from 'vitest';
import { eventually, setupProcesses } from '../support/setup-processes.ts';

const { top, quorate, ctl } = setupProcesses();
const members = async () =>
  JSON.parse((await ctl('a', 'member list --consistency=s -w json')).stdout).members;
const roster = async () =>
  (await members()).map(({ name = '', isLearner }) => (isLearner ? `${name} learner` : name)).sort();

const ports = await freePorts(13);
const place = (name) => {
  const at = 2 * 'abcde'.indexOf(name);
  return ['--host=127.0.0.1', `--name=${name}`, `--client-port=${ports[at]}`, `--peer-port=${ports[at + 1]}`];
};

describe('a cluster from init and join', () => {
  let first: ReturnType<typeof quorate>;
  let commands: string[][];

  test('init gives TLS, authentication and an encrypted backup, and ctl needs no flags', async () => {
    const mistaken = await quorate('a', 'init', ...place('a'), '--backup-to=ftp://x').ended;
    expect(mistaken).toMatchObject({ code: 1, output: expect.stringContaining('--backup-to must be') });
    first = quorate('a', 'init', ...place('a'), `--invite-port=${ports[10]}`, `--backup-to=${top}/backup`);
    commands = await first.joinCommands();
    expect(commands).toHaveLength(2);
    await first.says('open the console with `quoratectl console`');
    expect((await ctl('a', 'put key value')).stdout).toBe('OK\n');
    expect((await ctl('a', 'auth status')).stdout).toContain('Authentication Status: true');
    expect(statSync(join(top, 'a/pki/peer-ca.key')).mode & 0o777).toBe(0o600);
    await eventually(async () =>
      expect((await ctl('a', `backup verify ${top}/backup`)).stderr).toContain('is encrypted'),
    );
    const endpoint = `--endpoints=https://127.0.0.1:${ports[0]}`;
    await ctl('a', 'user add stranger --no-password');
    const flags = (await ctl('a', `cert issue stranger --out=${top}/stranger`)).stdout.trim();
    expect((await ctl('a', `${endpoint} ${flags} get key`)).stderr).toContain('permission denied');
    expect(
      await ctl('a', `${endpoint} --cacert=${top}/a/pki/client-ca.crt --command-timeout=1s get key`),
    ).toMatchObject({ code: 1, stdout: '' });
  });

  test('a wrong secret, another authority and a name in use are refused', async () => {
    const [verb, address, flag, token] = commands[0];
    const [version, pin, secret] = token.split('.');
    const refusal = async (wrong, name) =>
      (await quorate('d', verb, address, flag, wrong, ...place('d'), `--name=${name}`).ended).output;
    expect(await refusal(`${version}.${pin}.${'A'.repeat(22)}`, 'd')).toContain(
      'the token has been used, or is not',
    );
    expect(await refusal(`${version}.${'A'.repeat(43)}.${secret}`, 'd')).toContain(
      'is not a member of the cluster',
    );
    expect((await quorate('c', ...commands[1], ...place('c'), '--name=a').ended).output).toContain(
      'the member a has that name',
    );
    expect([await roster(), existsSync(join(top, 'd/pki'))]).toEqual([['a'], false]);
  });

  test('a port of the member, a token that is cut and a host with a port are refused with their cause', async () => {
    const refusal = async (command, ...more) =>
      (await quorate('d', ...command, ...place('d'), ...more).ended).output;
    for (const port of ports.slice(0, 2))
      expect(await refusal(commands[0].with(1, `127.0.0.1:${port}`))).toContain(
        'is a client port or a peer port',
      );
    expect(await refusal(commands[0].with(3, commands[0][3].slice(0, -1)))).toContain(
      'this has 68 characters',
    );
    expect(await refusal(commands[0], '--host=127.0.0.1:1')).toContain('neither a scheme nor a port');
  });

  test('a joiner that is killed before it gets its answer goes on, and nobody else can use its token', async () => {
    // The proxy passes the handshake, and holds back all that follows the request.
    const sockets = [];
    const proxy = createServer((inner) => {
      const outer = connectTcp(ports[10], '127.0.0.1');
      sockets.push(
        inner.on('error', () => {}),
        outer.on('error', () => {}),
      );
      let isHandshake = true;
      let hasAnswered = false;
      inner.on('data', (chunk) => {
        isHandshake &&= !hasAnswered;
        outer.write(chunk);
      });
      outer.on('data', (chunk) => {
        hasAnswered = true;
        if (isHandshake) inner.write(chunk);
      });
    }).listen(ports[11], '127.0.0.1');
    const cut = quorate('b', ...commands[0].with(1, `127.0.0.1:${ports[11]}`), ...place('b'));
    await eventually(async () => expect(await roster()).toEqual([' learner', 'a']));
    await cut.kill();
    for (const socket of sockets) socket.destroy();
    proxy.close();
    expect((await quorate('d', ...commands[0], ...place('d')).ended).output).toContain(
      'the token has been used',
    );
    await quorate('b', ...commands[0], ...place('b')).says('joined the cluster as a voter');
    expect(await roster()).toEqual(['a', 'b']);
  });

  test('a joiner that is killed as it starts becomes a voter at its next start', async () => {
    const cut = quorate('c', ...commands[1].with(3, `"${commands[1][3]}"`), ...place('c'));
    await cut.says('starting quorate');
    await cut.kill();
    quorate('c', '--config-file', join(top, 'c/quorate.yaml'));
    await eventually(async () => expect(await roster()).toEqual(['a', 'b', 'c']));
    await eventually(async () => expect((await ctl('c', 'get key')).stdout).toBe('key\nvalue\n'));
    await eventually(async () => {
      const statuses = JSON.parse((await ctl('c', 'endpoint status --cluster -w json')).stdout);
      expect(statuses.map(({ Backup }) => Backup)).toEqual(['ok', 'ok', 'ok']);
    });
  });

  test('any member invites, and an invitation expires', async () => {
    const expiring = quorate('b', 'invite', `--invite-port=${ports[12]}`, '--expires=1ms');
    expect(await expiring.ended).toMatchObject({ code: 1, output: expect.stringContaining('has expired') });
    const [late] = await expiring.joinCommands();
    expect((await quorate('e', ...late, ...place('e')).ended).output).toContain(
      'cannot reach the invitation',
    );
    const invitation = quorate('b', 'invite', `--invite-port=${ports[12]}`);
    const [command] = await invitation.joinCommands();
    await quorate('e', ...command, ...place('e')).says('joined the cluster as a voter');
    expect(await invitation.ended).toMatchObject({ code: 0 });
  });

  test('certificates that expired while a member was down are renewed at its start', async () => {
    await first.kill();
    const past = new Pki(join(top, 'a'), {
      wallMs: () => Date.now() - 2 * 365 * 86_400_000,
      randomBytes: (n) => new Uint8Array(n),
    });
    // By that clock they are not valid yet, so they get its dates.
    expect(await past.renewDue()).toEqual(['peer', 'server', 'root']);
    const endOf = () => new X509Certificate(readFileSync(past.pathOf('server', 'crt'))).validToDate.getTime();
    expect(endOf()).toBeLessThan(Date.now());
    await quorate('a', 'init').says('renewed certificates');
    await eventually(async () => expect((await ctl('a', 'get key')).stdout).toBe('key\nvalue\n'));
  });
});
