import { setImmediate } from 'node:timers/promises';
import { Kv } from '@quorate/client/internal';
import type { Instance } from '@quorate/client/recipes';
import { Random, SimEnv } from '@quorate/testing';
import dns from 'dns-packet';
import { expect, test } from 'vitest';
import { isRegistryAccess } from '../auth/registry-caller.ts';
import { loadConfig } from '../config/load.ts';
import { parseCheckTarget } from '../config/registry.ts';
import { ROOT_ONLY, read, write } from '../operation/access.ts';
import { Histogram } from '../telemetry/histogram.ts';
import { allowList } from './allow-list.ts';
import { Checks, MAX_CONCURRENT_PROBES } from './checks.ts';
import { DnsResponder } from './dns.ts';
import { encodeRecord, encodeResponse } from './dns-compression.ts';

test.each([
  ['10.0.0.0/8', '10.1.2.3', true],
  ['10.0.0.0/8', '11.1.2.3', false],
  ['10.0.0.0/8:80', '10.1.2.3', true],
  ['10.0.0.0/8:81-90', '10.1.2.3', false],
  ['10.0.0.0/8:79', '10.1.2.3', false],
  ['fd00::/8:70-80', 'fd00::1', true],
  ['0.0.0.0/0', '0.0.0.0', false],
  ['::/0', '::', false],
  ['::/0', '10.1.2.3', false],
  ['::/0', '::ffff:10.1.2.3', false],
])('%s allows port 80 of %s: %s', (rule, address, isAllowed) => {
  expect(allowList([parseCheckTarget(rule)])(address, 80)).toBe(isAllowed);
});

test.each([
  ['--health-check-allow=10.0.0.0/33', 'expected CIDR'],
  ['--listen-dns-urls=http://127.0.0.1:53', 'expected udp://'],
  ['--listen-dns-urls=udp://[::1]:53', 'needs --dns-services'],
  ['--dns-domain=a/b', 'must be a domain name'],
])('%s is refused', async (flag, message) => {
  await expect(loadConfig(['--enable-service-registry', flag], {})).rejects.toThrow(message);
});

test("the registry's identity can write derived records and nothing else", () => {
  const key = (text: string) => Buffer.from(text);
  expect(isRegistryAccess([write(key('/quorate/services/a/health/b')), read(key('/skydns/a'))])).toBe(true);
  for (const access of [
    ROOT_ONLY,
    [write(key('/quorate/services/a/instances/b'))],
    [write(key('/skydns/'), key('\0'))],
    [read(key('/quorate/services/'), key('/skydns0'))],
    [write(key('/skydns/a')), { kind: 'write-lease', id: 1n } as const],
  ])
    expect(isRegistryAccess(access)).toBe(false);
});

function scheduled(count: number, status: Instance['status'] = 'passing') {
  const env = new SimEnv();
  const probes: ((failure: string | null) => void)[] = [];
  const probe = () => new Promise<string | null>((resolve) => probes.push(resolve));
  const checks = new Checks(env, probe, new Histogram([]), () => {});
  const check = { type: 'tcp', intervalMs: 100, timeoutMs: 100, failures: 2 } as const;
  const common = {
    name: 'a',
    address: '::1',
    port: 1,
    tags: [],
    revision: 1,
    createRevision: 1,
    reason: '',
    check,
  };
  const instances = Array.from({ length: count }, (_, i) => ({ ...common, id: `${i}`, status }));
  for (const instance of instances) checks.update(instance.id, instance);
  env.advance(101);
  const finishOne = async (failure: string | null) => {
    probes.shift()!(failure);
    await Promise.resolve();
    env.advance(101);
    return checks.update('0', instances[0]!)?.status;
  };
  return { env, checks, instances, probes, finishOne };
}

test('only consecutive failures count', async () => {
  const { finishOne } = scheduled(1);
  const seen = [];
  for (const failure of ['x', null, 'x', 'x', null]) seen.push(await finishOne(failure));
  expect(seen).toEqual([undefined, 'passing', 'passing', 'failing', 'passing']);
});

test('concurrent probes are bounded, and none starts for a removed instance', async () => {
  const { checks, probes, finishOne } = scheduled(MAX_CONCURRENT_PROBES + 5);
  await finishOne(null);
  expect(probes).toHaveLength(MAX_CONCURRENT_PROBES);
  checks.clear();
  probes.shift()!(null);
  await setImmediate();
  expect(probes).toHaveLength(MAX_CONCURRENT_PROBES - 1);
});

test.each([
  ['passing', 'failing'],
  ['failing', 'passing'],
] as const)('the check of a %s instance does not wait for a backlog of %s ones', async (status, crowd) => {
  const { env, checks, instances, probes, finishOne } = scheduled(4 * MAX_CONCURRENT_PROBES, crowd);
  const other = { ...instances[0]!, name: 'b', status };
  checks.update('other', other);
  env.advance(101);
  await finishOne(null);
  probes.reverse();
  await finishOne(null);
  expect(checks.update('other', other)?.status).toBe('passing');
});

test('DNS fails without its store, ignores responses and survives damaged queries', async () => {
  const kv = new Kv({ unary: () => Promise.reject(new Error('stopped')) });
  const env = Object.assign(new SimEnv(), { afterPoll: queueMicrotask });
  const responder = new DnsResponder(kv, env, { domain: 'test', services: ['web'] }, () => true);
  const questions = [{ name: 'wEb.Test', type: 'A' } as const];
  const query = dns.encode({ id: 7, questions, additionals: [{ type: 'OPT', name: '.' } as dns.OptAnswer] });
  const response = (await responder.respond(query, 'udp'))!;
  expect(dns.decode(response)).toMatchObject({ id: 7, rcode: 'SERVFAIL', questions });
  expect(await responder.respond(response, 'udp')).toBeNull();
  const random = new Random(1);
  for (let round = 0; round < 3_000; round++) {
    const damaged = Buffer.from(query).subarray(0, random.int(4 * query.length) + 1);
    damaged[random.int(damaged.length)] = random.int(256);
    const answer = await responder.respond(damaged, 'udp');
    if (answer !== null) expect(dns.decode(answer).type).toBe('response');
  }
});

/** A responder for the service `web`, which has these records. */
function serving(records: readonly object[]) {
  const kvs = records.map((record, i) => ({
    key: Buffer.from(`/skydns/test/web/${i}`),
    value: Buffer.from(JSON.stringify(record)),
  }));
  const reply = { header: {}, responses: [{ responseRange: { header: {}, kvs } }] };
  const kv = new Kv({ unary: async ({ response }) => response.decode(response.encode(reply as never)) });
  const env = new SimEnv();
  const responder = new DnsResponder(kv, env, { domain: 'test', services: ['web'] }, () => true);
  const query = dns.encode({ questions: [{ name: 'web.test', type: 'A' }] });
  const responses: dns.DecodedPacket[] = [];
  const ask = (protocol: 'udp' | 'tcp') =>
    void responder.respond(query, protocol).then((response) => responses.push(dns.decode(response!)));
  const turn = async () => {
    await setImmediate();
    env.turn();
    await setImmediate();
  };
  return { env, ask, turn, responses };
}

test('DNS queries that do not fit into the time slice wait for a later turn', async () => {
  const { env, ask, turn, responses } = serving([{ host: '10.0.0.1' }]);
  env.costPerLookMs = 10;
  for (let i = 0; i < 3; i++) ask('udp');
  await setImmediate();
  expect(responses).toHaveLength(1);
  for (const answered of [2, 3]) {
    await turn();
    expect(responses).toHaveLength(answered);
  }
});

test('a DNS response has as many distinct answers as fit, all with one TTL', async () => {
  const records = Array.from({ length: 200 }, (_, i) => ({ host: `10.0.0.${i >> 1}`, ttl: 1 + (i % 2) }));
  const { ask, turn, responses } = serving(records);
  ask('udp');
  ask('tcp');
  await turn();
  expect(responses).toMatchObject([
    { flag_tc: true, answers: Array(30).fill({ name: 'web.test', ttl: 1 }) },
    { flag_tc: false, answers: Array(100).fill({ ttl: 1 }) },
  ]);
});

test.each([
  ['web.test', 'web.test', 2],
  ['a.web.test', 'web.test', 4],
  ['a.web.test', '_web._tcp.test', 8],
  ['test', 'é.test', 2],
  ['b.test', 'web.test', 4],
  ['other', 'web.test', 7],
  ['.', '.', 1],
])('the name %s in an answer to %s takes %i bytes', (name, asked, bytes) => {
  const question = { name: asked, type: 'A' } as const;
  const answer = { name, type: 'A', data: '10.0.0.1' } as const;
  const record = encodeRecord(answer, question);
  expect(record).toHaveLength(bytes + 14);
  const response = encodeResponse({ questions: [question] }, [[record], [], [record, record]]);
  expect(dns.decode(response)).toMatchObject({ answers: [answer], additionals: [answer, answer] });
});
