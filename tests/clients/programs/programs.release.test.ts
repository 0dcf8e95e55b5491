/**
 * Programs that live on etcd, each doing its main job on three members of ours while the leader dies.
 *
 * Some come from conda-forge, the others are built from their published modules, whose versions the folders
 * beside this file name.
 */

import { Resolver } from 'node:dns/promises';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type Client, connect } from '@quorate/client';
import { Cluster, freePorts, type ServerKind } from '@quorate/testing';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { buildGo, findGo } from '../../support/go.ts';
import { hasConda, installFromConda } from '../support/conda.ts';
import { eventually, Program } from '../support/program.ts';
import { hasTools, pythonIn } from '../support/toolchains.ts';
import { call, serveText } from './http.ts';
import { VaultHost } from './vault.ts';

const buildConfd = () =>
  buildGo({
    module: 'tests/clients/programs/confd',
    programs: { confd: 'github.com/kelseyhightower/confd' },
  });

const buildFlannel = () => buildGo({ module: 'tests/clients/programs/flannel', programs: { flannel: '.' } });

/** `QUORATE_CLIENTS_AGAINST=etcd` runs the same against the real one: what works there must work here. */
const KIND = (process.env.QUORATE_CLIENTS_AGAINST ?? 'quorate') as ServerKind;

let cluster: Cluster;
let client: Client;
let folder: string;
const programs: Program[] = [];

function start(...started: ConstructorParameters<typeof Program>): Program {
  const program = new Program(...started);
  programs.push(program);
  return program;
}

const urls = () => cluster.members.map(({ endpoint }) => `http://${endpoint}`);

async function put(keys: Readonly<Record<string, string>>): Promise<void> {
  for (const [key, value] of Object.entries(keys)) await client.kv.put(key, value);
}

/** The leader is killed; another leads when this resolves, and the dead one is back. */
async function loseLeader(): Promise<void> {
  const leader = await cluster.waitForLeader();
  await leader.end('SIGKILL');
  await cluster.waitForLeader(undefined, leader);
  cluster.restart(leader);
  await cluster.waitUntilServing(cluster.members);
}

describe(`programs that live on ${KIND}`, () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'quorate-programs-'));
    cluster = await Cluster.start({ kind: KIND, size: 3, readyTimeoutMs: 240_000 });
    client = connect({ endpoints: cluster.members.map(({ endpoint }) => endpoint), callTimeoutMs: 30_000 });
  }, 300_000);
  afterEach(async () => {
    await Promise.all(programs.splice(0).map((program) => program.stop()));
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  describe.skipIf(!hasConda())('of conda-forge', () => {
    it('CoreDNS answers from records as they come and go', async () => {
      const coredns = join(await installFromConda('coredns=1.8.4'), 'coredns');
      const [port] = (await freePorts(1)) as [number];
      const corefile = join(folder, 'Corefile');
      writeFileSync(
        corefile,
        `services.test:${port} {\n  bind 127.0.0.1\n  errors\n  etcd {\n    path /dns\n    endpoint ${urls().join(' ')}\n  }\n}\n`,
      );
      await put({
        '/dns/test/services/web/a': '{"host":"10.0.0.1","port":80}',
        '/dns/test/services/web/b': '{"host":"10.0.0.2","port":81}',
      });
      start(coredns, ['-conf', corefile]);
      const resolver = new Resolver({ timeout: 2000, tries: 1 });
      resolver.setServers([`127.0.0.1:${port}`]);
      const addresses = async () => (await resolver.resolve4('web.services.test')).sort();

      await eventually(async () => expect(await addresses()).toEqual(['10.0.0.1', '10.0.0.2']));
      const services = await resolver.resolveSrv('web.services.test');
      expect(services.map(({ port: served }) => served).sort()).toEqual([80, 81]);
      await loseLeader();
      await put({ '/dns/test/services/web/c': '{"host":"10.0.0.3"}' });
      await client.kv.delete('/dns/test/services/web/a');
      await eventually(async () => expect(await addresses()).toEqual(['10.0.0.2', '10.0.0.3']));
    });

    it('Traefik sends requests where the keys say', async () => {
      const traefik = join(await installFromConda('traefik=3.7.1'), 'traefik');
      const [port] = (await freePorts(1)) as [number];
      const [first, second] = await Promise.all([serveText('first'), serveText('second')]);
      onTestFinished(() => void [first, second].map(({ server }) => server.close()));
      await put({
        'traefik/http/routers/shop/rule': 'Host(`shop.test`)',
        'traefik/http/routers/shop/service': 'shop',
        'traefik/http/services/shop/loadbalancer/servers/0/url': first.url,
      });
      start(traefik, [
        `--entrypoints.web.address=127.0.0.1:${port}`,
        `--providers.etcd.endpoints=${cluster.members.map(({ endpoint }) => endpoint).join(',')}`,
        '--global.checknewversion=false',
        '--global.sendanonymoususage=false',
      ]);
      const answer = async () =>
        (await call(`http://127.0.0.1:${port}`, { headers: { host: 'shop.test' } })).body;

      await eventually(async () => expect(await answer()).toBe('first'));
      await loseLeader();
      await put({ 'traefik/http/services/shop/loadbalancer/servers/0/url': second.url });
      await eventually(async () => expect(await answer()).toBe('second'));
    });

    it('Vault keeps its secrets when a member dies, and its other host takes over', async () => {
      const vault = join(await installFromConda('vault=2.0.1'), 'vault');
      const hosts = await Promise.all(
        ['north', 'south'].map((name) => VaultHost.start(vault, join(folder, name), urls())),
      );
      const [north, south] = hosts as [VaultHost, VaultHost];
      programs.push(north.program, south.program);
      await eventually(async () => expect((await north.call('GET', 'sys/seal-status')).status).toBe(200));
      const { keys, root_token: token } = (
        await north.call('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 })
      ).json as { keys: string[]; root_token: string };
      const unseal = (host: VaultHost) =>
        eventually(async () =>
          expect((await host.call('PUT', 'sys/unseal', { key: keys[0] })).json).toMatchObject({
            sealed: false,
          }),
        );
      for (const host of hosts) await unseal(host);
      const succeeds = (method: string, path: string, body?: object) =>
        eventually(async () => {
          const answer = await south.call(method, path, body, token);
          expect(answer).toMatchObject({ status: method === 'GET' ? 200 : 204 });
          return answer.json;
        });
      await succeeds('POST', 'sys/mounts/secret', { type: 'kv' });
      await succeeds('PUT', 'secret/database', { password: 'of the database' });

      await loseLeader();
      await succeeds('PUT', 'secret/queue', { password: 'of the queue' });
      await north.program.stop();
      for (const path of ['secret/database', 'secret/queue'])
        expect(await succeeds('GET', path)).toMatchObject({
          data: { password: expect.stringContaining('of the') },
        });
    });
  });

  describe.skipIf(findGo() === null)('built with Go', () => {
    it('confd, whose client is of 2018, keeps a file as the keys are', async () => {
      const program = join((await buildConfd())!, 'confd');
      const file = join(folder, 'upstreams.conf');
      for (const part of ['conf.d', 'templates']) mkdirSync(join(folder, part));
      writeFileSync(
        join(folder, 'conf.d/upstreams.toml'),
        `[template]\nsrc = "upstreams.tmpl"\ndest = "${file}"\nkeys = ["/upstreams"]\n`,
      );
      writeFileSync(
        join(folder, 'templates/upstreams.tmpl'),
        '{{range gets "/upstreams/*"}}{{base .Key}} {{.Value}}\n{{end}}',
      );
      await put({ '/upstreams/a': '10.0.0.1:80', '/upstreams/b': '10.0.0.2:80' });
      const nodes = urls().flatMap((url) => ['-node', url]);
      start(program, ['-watch', '-backend', 'etcdv3', '-confdir', folder, ...nodes]);

      await eventually(() => expect(readFileSync(file, 'utf8')).toBe('a 10.0.0.1:80\nb 10.0.0.2:80\n'));
      await loseLeader();
      await put({ '/upstreams/b': '10.0.0.9:80' });
      await client.kv.delete('/upstreams/a');
      await eventually(() => expect(readFileSync(file, 'utf8')).toBe('b 10.0.0.9:80\n'));
    });

    it('flannel gives every host a subnet of its own and tells the others', async () => {
      const program = join((await buildFlannel())!, 'flannel');
      await put({
        '/coreos.com/network/config': '{"Network":"10.5.0.0/16","Backend":{"Type":"vxlan"}}',
      });
      const hosts: Program[] = [];
      const addHost = () => hosts.push(start(program, [`192.168.0.${hosts.length + 1}`, urls().join(',')]));
      const subnets = () => hosts.map((host) => /^own (.*)$/m.exec(host.stdout)?.[1]);
      /** Every host knows every subnet, its own included. */
      const allKnown = () => {
        for (const host of hosts) {
          expect(host.stderr).not.toContain('panic');
          for (const [index, subnet] of subnets().entries())
            expect(host.stdout).toContain(`seen 192.168.0.${index + 1} ${subnet}\n`);
        }
      };
      for (let count = 0; count < 5; count++) addHost();
      await eventually(allKnown);
      await loseLeader();
      addHost();
      await eventually(allKnown);
      expect(new Set(subnets()).size).toBe(6);
    });
  });

  const tooz = pythonIn('programs/tooz');
  it.skipIf(!hasTools(tooz))(
    "OpenStack's hosts form a group and take turns, through the gateway",
    async () => {
      const { program, args, env } = await tooz.prepare();
      const count = join(folder, 'count');
      writeFileSync(count, '0');
      // Each member serves one of them.
      const hosts = cluster.members.map(({ endpoint, name }) =>
        start(program, [...args, ...endpoint.split(':'), name, '3', '20'], {
          env: { ...process.env, ...env },
        }),
      );
      await eventually(() => {
        for (const host of hosts) expect(host.lines[0]).toBe('m1 m2 m3');
      });
      for (const host of hosts) host.write(`${count}\n`);
      for (const host of hosts) expect([await host.ended, host.stderr]).toEqual([0, '']);
      expect(readFileSync(count, 'utf8')).toBe('60');
    },
  );

  it.skipIf(!hasTools(tooz))("OpenStack's etcd3gw watches a burst of small and large values", async () => {
    const { program, args, env } = await tooz.prepare();
    const address = cluster.members[0]!.endpoint.split(':');
    const watcher = start(program, [join(dirname(args[0]!), 'watch.py'), ...address, 'burst/'], {
      env: { ...process.env, ...env },
    });
    await client.kv.put('burst/first', 'v');
    await eventually(() => expect(watcher.lines).toEqual(['1']));
    const sizes = Array.from({ length: 400 }, (_, at) => (at % 40 === 0 ? 200_000 : at));
    await Promise.all(sizes.map((size, at) => client.kv.put(`burst/${at}`, 'v'.repeat(size))));
    await eventually(() => expect(watcher.lines.slice(1).sort()).toEqual(sizes.map(String).sort()));
  });
});
