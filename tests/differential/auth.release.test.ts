/**
 * Authentication beside the real etcd: 8,000 random requests by random callers, over gRPC and through the
 * gateway; tokens of each program accepted by the other; snapshots with users in both directions.
 *
 * `QUORATE_SEED=...` replays a run; `QUORATE_TEST_SCALE` multiplies the number of histories.
 */
import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { globalAgent } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { findEtcd, Random, startEtcd, startQuorate } from '@quorate/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GATEWAY_ROUTES } from '../../packages/server/src/http/gateway/routes.ts';
import { PASSWORDS, randomAuthStep, USERS } from './auth-generator.ts';
import { Endpoint, type Step } from './exchange.ts';
import { exchange } from './http-exchange.ts';
import { normalise } from './normalise.ts';
import { whenVersioned } from './versioned.ts';

const HISTORIES = Math.ceil(4 * Number(process.env.QUORATE_TEST_SCALE ?? 1));
/** A shorter history may end before its users have any permissions. */
const REQUESTS = 1_000;
const seed = process.env.QUORATE_SEED ?? '1';
const ROOT = { name: 'root', password: PASSWORDS[0] };
const key = Buffer.from('k');

async function start(
  program: typeof startEtcd,
  flags: string[] = [],
  dataDirectory?: string,
): Promise<Endpoint> {
  const all = ['--unsafe-no-fsync', '--bcrypt-cost=4', ...flags];
  const server = await whenVersioned(
    program({ flags: all, ...(dataDirectory === undefined ? {} : { dataDirectory }) }),
  );
  const endpoint = new Endpoint(server.name, server.endpoint);
  onTestFinished(async () => {
    endpoint.close();
    await server.stop();
  });
  return endpoint;
}

async function must(endpoint: Endpoint, call: string, request: Step['request'], token?: string) {
  const answer = await endpoint.call({ call, request }, token);
  if (!answer.ok) throw new Error(`${endpoint.name}, ${call}: ${answer.message}`);
  return answer.response;
}

async function enable(endpoint: Endpoint): Promise<string> {
  await must(endpoint, 'Auth/UserAdd', ROOT);
  await must(endpoint, 'Auth/UserGrantRole', { user: 'root', role: 'root' });
  await must(endpoint, 'Auth/AuthEnable', {});
  return (await must(endpoint, 'Auth/Authenticate', ROOT)).token as string;
}

function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-auth-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function toJson(request: Step['request']): string {
  return JSON.stringify(request, function (this: Record<string, unknown>, name, value) {
    const original = this[name];
    if (original instanceof Uint8Array) return Buffer.from(original).toString('base64');
    return typeof value === 'bigint' ? String(value) : value;
  });
}

/** One server, and the newest token that it gave to each user. */
class Side {
  readonly tokens = new Map([['forger', 'aaaaaaaaaaaaaaaa.1']]);
  readonly endpoint: Endpoint;

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint;
  }

  async ask(step: Step, user: string, viaGateway: boolean): Promise<Record<string, unknown>> {
    const token = this.tokens.get(user);
    const route = GATEWAY_ROUTES.find(({ method }) => method.path.endsWith(`.${step.call}`));
    const answer = (
      viaGateway && route?.method.responseStream === false
        ? await this.#post(route.path, step, token)
        : normalise(step, await this.endpoint.call(step, token), this.endpoint.ownIds)
    ) as Record<string, unknown>;
    if (typeof answer.token !== 'string') return answer;
    this.tokens.set(step.request.name as string, answer.token);
    return { ...answer, token: /^[A-Za-z]{16}\.\d+$/.test(answer.token) };
  }

  async #post(path: string, { call, request }: Step, token: string | undefined): Promise<object> {
    const headers = token === undefined ? {} : { authorization: token };
    const post = { path, headers, body: toJson(request) };
    const { status, body } = await exchange(this.endpoint.address, post, globalAgent);
    // What the other services answer differs by ids, sizes and times, and is compared over gRPC.
    if (status === 200 && !/^(Auth|KV)/.test(call)) return { status };
    const withoutIds = (name: string, value: unknown) => (/_id$|^raft_term$/.test(name) ? undefined : value);
    return { status, ...JSON.parse(JSON.stringify(body, withoutIds)) };
  }
}

describe.skipIf(findEtcd() === null)(`authentication beside etcd (QUORATE_SEED=${seed})`, () => {
  async function history(number: number): Promise<void> {
    const random = new Random(`${seed}/${number}`);
    const sides = [new Side(await start(startQuorate)), new Side(await start(startEtcd))];
    for (const { endpoint, tokens } of sides) tokens.set('root', await enable(endpoint));
    const askBoth = async (step: Step, user: string) => {
      const viaGateway = random.chance(0.3);
      const [ours, theirs] = await Promise.all(sides.map((side) => side.ask(step, user, viaGateway)));
      expect(ours, `history ${number}, ${user}: ${step.call} ${toJson(step.request)}`).toEqual(theirs);
      return String(theirs!.message ?? '');
    };
    const seen = { allowed: 0, denied: 0 };
    for (let i = 0; i < REQUESTS; i++) {
      const step = randomAuthStep(random);
      const asRoot = random.chance(step.call.startsWith('Auth/') ? 0.7 : 0.1);
      const user = asRoot ? 'root' : random.pick(random.chance(0.1) ? ['anonymous', 'forger'] : USERS);
      const error = await askBoth(step, user);
      if (!asRoot && error === '') seen.allowed++;
      if (error.endsWith('permission denied')) seen.denied++;
      if (!/invalid auth token|user name is empty/.test(error)) continue;
      for (const password of PASSWORDS)
        await askBoth({ call: 'Auth/Authenticate', request: { name: user, password } }, user);
    }
    expect(Math.min(seen.allowed, seen.denied)).toBeGreaterThan(REQUESTS * 0.03);
  }

  // Side by side, because each one mostly waits for a single request.
  it('random histories', { timeout: HISTORIES * 900_000 }, async () => {
    const histories = Array.from({ length: HISTORIES }, (_, number) => history(number));
    // None may outlive the test, which stops their servers.
    await Promise.allSettled(histories);
    await Promise.all(histories);
  });

  const rsa = () => generateKeyPairSync('rsa', { modulusLength: 2048 });
  it.each([
    ['RS256', rsa],
    ['PS384', rsa],
    ['HS512', rsa],
    ['ES256', () => generateKeyPairSync('ec', { namedCurve: 'P-256' })],
    ['ES512', () => generateKeyPairSync('ec', { namedCurve: 'P-521' })],
    ['EdDSA', () => generateKeyPairSync('ed25519')],
  ])('sem-155 sem-156 each takes the %s tokens of the other until users change', async (method, generate) => {
    const file = join(scratchFolder(), 'key.pem');
    writeFileSync(file, generate().privateKey.export({ type: 'pkcs8', format: 'pem' }));
    const flags = [`--auth-token=jwt,sign-method=${method},priv-key=${file}`];
    const endpoints = await Promise.all([start(startQuorate, flags), start(startEtcd, flags)]);
    const foreignTokens = (await Promise.all(endpoints.map(enable))).reverse();
    for (const [at, endpoint] of endpoints.entries()) {
      await must(endpoint, 'KV/Put', { key }, foreignTokens[at]);
      await must(endpoint, 'Auth/RoleAdd', { name: 'new' }, foreignTokens[at]);
      expect(await endpoint.call({ call: 'KV/Put', request: { key } }, foreignTokens[at])).toMatchObject({
        message: 'etcdserver: revision of auth store is old',
      });
    }
  });

  it('users and roles go from etcd to us by a snapshot, and back with those that were added here', async () => {
    const folder = scratchFolder();
    const run = promisify(execFile);
    const tool = (name: string) => join(dirname(findEtcd()!), name);
    const ctl = new URL('../../node_modules/.bin/quoratectl', import.meta.url).pathname;
    const users: { name: string; password: string }[] = [];
    let server = await start(startEtcd);
    await enable(server);
    for (const [name, restorer, program] of [
      ['zoë', ctl, startQuorate],
      ['ann', tool('etcdutl'), startEtcd],
    ] as const) {
      const root = (await must(server, 'Auth/Authenticate', ROOT)).token as string;
      users.push({ name, password: 'ü\0'.repeat(24) });
      await must(server, 'Auth/UserAdd', users.at(-1)!, root);
      await must(server, 'Auth/RoleAdd', { name }, root);
      await must(
        server,
        'Auth/RoleGrantPermission',
        { name, perm: { permType: 2, key: Buffer.from(name) } },
        root,
      );
      await must(server, 'Auth/UserGrantRole', { user: name, role: name }, root);
      const { authRevision } = await must(server, 'Auth/AuthStatus', {});
      const [file, data] = [join(folder, `${name}.db`), join(folder, name)];
      await run(tool('etcdctl'), [
        '--endpoints',
        server.address,
        `--user=root:${ROOT.password}`,
        'snapshot',
        'save',
        file,
      ]);
      await run(restorer, ['snapshot', 'restore', file, '--data-dir', data]);
      server = await start(program, [], data);
      expect(await must(server, 'Auth/AuthStatus', {})).toMatchObject({ enabled: true, authRevision });
      for (const user of users) {
        const token = (await must(server, 'Auth/Authenticate', user)).token as string;
        await must(server, 'KV/Put', { key: Buffer.from(user.name) }, token);
        await expect(must(server, 'KV/Put', { key }, token)).rejects.toThrow('permission denied');
      }
    }
  });
});
