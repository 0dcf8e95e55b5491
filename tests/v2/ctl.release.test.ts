/**
 * The v2 commands: etcdctl 3.4 on etcd is the judge, both of etcdctl on our server and of our own commands.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, freePorts, type ServerOptions, startQuorate, TestCertificate } from '@quorate/testing';
import { expect, it, onTestFinished } from 'vitest';
import { Pair } from './differential.ts';
import { ask, ctl, etcdctl, FLAGS, hasOldEtcd, type Output } from './support.ts';

/** `COMMAND | STANDARD INPUT | OUTPUT AT WHICH IT IS INTERRUPTED` */
const KEYS = `
  set /a 1; set /a 2 --swap-with-value 1; set --swap-with-index 4 /a 3; set -swap-with-index=5 a <é&>
  set /in | two words; set /in; set; set -- /minus -1; get /minus; get /none; get /; get; get -q a
  mk /a 1; mk /d/e/f 1; mk --in-order /q job; update /none 1; update /a 4; mkdir /d; mkdir /empty; setdir /d
  setdir /in; updatedir --ttl 100500 /in; updatedir /none; ls --sort; ls --sort -r -p; ls /a; ls /d --recursive
  -o extended set --ttl 100500 /t 1; -o extended set /t <2>; -o json set --ttl 100500 /t 3; -o extended get /a
  -o json ls --sort -r; -o extended ls; -o json mkdir /j; -o json rmdir /j; -o json get /none; -o other get /a
  -o extended rm /t; rm /d; rmdir /d; rm --with-value 9 /a; rm --with-index 9 /a; rm --with-value 4 /a
  rm --dir /empty; rm -r /d; rmdir /minus; watch --after-index 3 /a; watch -r --after-index 4 /
  watch -f -r --after-index 3 /minus | | PrevNode.Value: -1; exec-watch /a
  exec-watch -r --after-index 3 -- /q -- printenv ETCD_WATCH_ACTION ETCD_WATCH_KEY ETCD_WATCH_MODIFIED_INDEX ETCD_WATCH_VALUE | | job
  --debug set --ttl 100500 /a?b* | x y+z; --debug --no-sync ls /q; --debug mkdir /m; --debug rm -r /m
  --endpoints http://127.0.0.1:1 --no-sync get /a; cluster-health; cluster-health -f | | second...
  --endpoints http://127.0.0.1:1 cluster-health; --endpoints http://127.0.0.1:1 get /a
  member list; member list x; member add x; member remove 12; member update 12; nonsense`;

const AUTH = `
  auth enable; user list; user add root:p; user add u:p; user add; user get u; user get none; role add r; role add r
  role add s; role grant r --path /p/* --rw; role grant r --path /e --read; role grant r --path /e --read
  role grant r --path e --read; role grant r --read; role grant r --path /e; role revoke r --path /p/* --read
  role grant none --path /e --write; role get r; role list; user grant u --roles r --roles s; user grant u
  user get u; user revoke u --roles s; user revoke u --roles s; role remove s; role remove s; user list; auth enable
  user list; -u root:p role remove guest; get /p/k; -u u:p set /p/k 1; -u u:p get /p/k; -u u:x set /p/k 1
  -u root:p user remove u; -u root:p auth disable; auth disable`;

async function start(options: ServerOptions = {}) {
  const server = await startQuorate({ ...options, flags: [...FLAGS, ...(options.flags ?? [])] });
  onTestFinished(() => server.stop());
  return server;
}

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-v2-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const v2 = ({ endpoint }: { endpoint: string }, line: string, stdin = '') =>
  ctl(['v2', '--timeout=0', '--total-timeout=1m', '-C', endpoint, ...line.split(' ')], {}, stdin);

function masked({ code, stdout, stderr }: Output): string {
  return `exit ${code}\n${stdout}\nstderr:\n${stderr}`.replace(
    /\b[0-9a-f]{10,16}\b|(?<=\.1:)\d{4,}|\b100\d{3}\b|\d{4}-[\d:.T-]+Z/g,
    'N',
  );
}

it.skipIf(!hasOldEtcd)('output and exit codes are those of etcdctl on etcd', async () => {
  const third = await start();
  const pair = await Pair.start();
  onTestFinished(() => pair.stop());
  for (const line of `${KEYS}${AUTH}`.trim().split(/[;\n]\s*/)) {
    const [command = '', stdin, until] = line.split('|').map((part) => part.trim());
    const args = ['--timeout=1m', '--total-timeout=1m', ...command.split(' ')];
    const run = async (program: typeof ctl, endpoint: string) =>
      masked(
        await program(args, { ETCDCTL_API: '2', ETCDCTL_ENDPOINTS: `http://${endpoint}` }, stdin, until),
      );
    const [expected, ourServer, ourCommand] = await Promise.all([
      run(etcdctl, pair.etcd.endpoint),
      run(etcdctl, pair.ours.endpoint),
      run(ctl, third.endpoint),
    ]);
    expect.soft(ourServer, `etcdctl ${line}`).toBe(expected);
    expect.soft(ourCommand, `ctl ${line}`).toBe(expected);
  }
});

it('asks for passwords, and fails over without sending a change twice', async () => {
  const server = await start();
  const dropping = createServer((request) => request.socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void dropping.close());
  await once(dropping, 'listening');
  const afterDrop = { endpoint: `127.0.0.1:${(dropping.address() as AddressInfo).port},${server.endpoint}` };
  expect((await v2({ endpoint: `127.0.0.1:1,${server.endpoint}` }, '--no-sync set /k 1')).code).toBe(0);
  expect((await v2(afterDrop, '--no-sync set /k 2')).code).toBe(4);
  expect((await v2(afterDrop, '--no-sync get /k')).stdout).toBe('1\n');

  const execWatch = `v2 --timeout=0 -C ${server.endpoint} exec-watch --after-index 3 /k -- printenv ETCD_WATCH_KEY`;
  expect((await ctl(execWatch.split(' '), {}, '', '\n')).stdout).toBe('/k\n');

  expect((await v2(server, 'user add root', 'old\n')).stdout).toBe('New password: \nUser root created\n');
  await v2(server, 'auth enable');
  expect((await v2(server, '-u root user passwd root', 'old\nnew\n')).stdout).toContain('Password updated');
  expect((await v2(server, '-u root:old user list')).code).toBe(1);
  expect((await v2(server, '-u root:new user list')).stdout).toBe('root\n');
});

it('changes members; keys expire under a leader that has no --enable-v2', async () => {
  const cluster = await Cluster.start({
    kind: 'quorate',
    size: 2,
    flags: ['--strict-reconfig-check=false'],
    envOf: (name) => ({ ETCD_ENABLE_V2: `${name === 'm1'}` }),
  });
  onTestFinished(() => cluster.stop());
  const [m1, m2] = [cluster.member('m1'), cluster.member('m2')];
  const lead = async (member: typeof m1) => {
    await ctl([
      `--endpoints=${m1.endpoint},${m2.endpoint}`,
      'move-leader',
      (await cluster.status(member, 30_000))!.member,
    ]);
    await cluster.waitUntilServing(cluster.members);
  };
  await lead(m2);
  expect((await ask(m2, 'GET keys')).status).toBe(404);
  const { index } = await ask(m1, 'PUT keys/k ttl=0');
  expect((await ask(m1, `GET keys/k?wait=true&waitIndex=${index + 1}`)).json.action).toBe('expire');
  expect((await ask(m1, 'GET stats/leader')).status).toBe(403);
  expect((await ask(m1, 'GET stats/self')).body).toMatch(/StateFollower.*"recvAppendRequestCnt":[1-9]/);
  await lead(m1);
  expect((await ask(m1, 'GET stats/leader')).body).toMatch(/"latency":\{"current":.*"success":[1-9]/);

  const { stdout } = await v2(m1, 'member add m3 http://127.0.0.1:1');
  const id = /^Added member named m3 with ID (\w+) to cluster\n\nETCD_NAME="m3"\n.*m3=http/.exec(stdout)![1];
  expect((await v2(m1, `member update ${id} http://127.0.0.1:2`)).stdout).toBe(
    `Updated member with ID ${id} in cluster\n`,
  );
  for (const [line, expected] of [
    ['member list', `${id}[unstarted]: peerURLs=http://127.0.0.1:2\n`],
    ['cluster-health', 'cluster is degraded'],
  ] as const) {
    const output = await v2(m1, line);
    expect(output.stdout).toContain(expected);
    const args = ['--no-sync', '--timeout=1m', `--endpoints=http://${m1.endpoint}`, ...line.split(' ')];
    if (hasOldEtcd) expect(output).toEqual(await etcdctl(args, { ETCDCTL_API: '2' }));
  }
  expect((await v2(m1, `member remove ${id}`)).stdout).toBe(`Removed member ${id} from cluster\n`);
  expect((await ask(m1, `DELETE members/${id}`)).status).toBe(410);
});

it('speaks TLS, does not sync to a plain URL, and logs in by certificate', async () => {
  const ca = TestCertificate.authority(temporaryFolder(), 'ca');
  const { certFile, keyFile } = ca.issue('member');
  const [clientPort = 0, tlsPort] = await freePorts(2);
  const secure = { endpoint: `https://127.0.0.1:${tlsPort}` };
  const files = [`--cert-file=${certFile}`, `--key-file=${keyFile}`];
  const urls = `--listen-client-urls=http://127.0.0.1:${clientPort},${secure.endpoint}`;
  await start({
    clientPort,
    flags: [urls, ...files, `--trusted-ca-file=${ca.certFile}`, '--client-cert-auth'],
  });
  const output = await v2(secure, `--debug --ca-file ${ca.certFile} ${files.join(' ')} set /k 1`);
  expect(output).toMatchObject({ stdout: '1\n', stderr: expect.stringContaining(`PUT ${secure.endpoint}`) });
  expect((await v2(secure, `--ca-file ${ca.certFile} get /k`)).code).toBe(2);
  expect((await v2(secure, `${files.join(' ')} get /k`)).code).toBe(2);

  const plain = { endpoint: `127.0.0.1:${clientPort}` };
  const exitOf = async (line: string) =>
    (await v2(secure, `--ca-file ${ca.certFile} ${files.join(' ')} ${line}`)).code;
  for (const line of ['user add root:p', 'role add guest', 'auth enable']) await v2(plain, line);
  expect(await exitOf('set /k 2')).toBe(4);
  for (const line of ['user add member:p', 'user grant member --roles root'])
    await v2(plain, `-u root:p ${line}`);
  expect(await exitOf('set /k 2')).toBe(0);
  expect(await exitOf('-u member:wrong set /k 2')).toBe(4);

  const v3 = (line: string) => ctl([`--endpoints=${plain.endpoint}`, ...line.split(' ')]);
  for (const line of ['user add root:p', 'user add member:p', 'auth enable']) await v3(line);
  expect(await exitOf('set /k 3')).toBe(4);
  await v3('--user=root:p user grant-role member root');
  expect(await exitOf('set /k 3')).toBe(0);
});

it('backs up a running and a stopped member', async () => {
  const folder = temporaryFolder();
  const [source, stranger] = await Promise.all([start(), start()]);
  const { node } = (await ask(source, 'PUT keys/d/k value=1')).json;
  await v2(source, 'role add kept');
  const backup = (through: typeof source, name: string) =>
    v2(through, `backup --data-dir ${source.dataDirectory} --backup-dir ${folder}/${name}`);
  expect((await backup(stranger, 'wrong')).stderr).toContain('another cluster');
  expect(await backup(source, 'running')).toMatchObject({ code: 0 });
  await source.end('SIGKILL');
  expect(await backup(source, 'stopped')).toMatchObject({ code: 0 });
  expect((await backup(source, 'stopped')).stderr).toContain('not empty');
  for (const name of ['running', 'stopped']) {
    const restored = await start({ dataDirectory: `${folder}/${name}`, flags: ['--force-new-cluster'] });
    const { json } = await ask(restored, 'PUT keys/d/k value=2');
    expect(json).toMatchObject({ prevNode: node });
    // The source may have used further indexes after the backup.
    expect(json.node.modifiedIndex).toBeGreaterThan(1e9);
    expect((await ask(restored, 'GET auth/roles/kept')).status).toBe(200);
    const past = await ask(restored, 'GET keys/d/k?wait=true&waitIndex=4');
    expect(past.json).toMatchObject({ errorCode: 401 });
  }
});
