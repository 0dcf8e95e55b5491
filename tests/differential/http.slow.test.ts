/**
 * The same HTTP requests to us and to the real etcd: hand-picked ones, then random ones.
 *
 * Status, the headers that matter and the body must be equal, but where `http-differences.ts` says why not.
 * Each known difference must explain at least one hand-picked answer. Authentication: `auth.release.test.ts`.
 */
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HTTP_DIFFERENCES, same } from './http-differences.ts';
import { comparable, exchange, type HttpStep } from './http-exchange.ts';
import { randomRequest } from './http-random.ts';
import { whenVersioned } from './versioned.ts';

const installed = findEtcd() !== null;
if (!installed)
  console.warn('SKIPPED: there is no Go to build etcd with, so no HTTP answer was compared with its');

const b64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');
const post = (path: string, body: HttpStep['body']): HttpStep => ({
  path: `/v3/${path}`,
  ...(body === undefined ? {} : { body }),
});
const get = (path: string, headers: Record<string, string> = {}): HttpStep => ({
  method: 'GET',
  path,
  headers,
});
const a = b64('a');

const CASES: Readonly<Record<string, readonly HttpStep[]>> = {
  'keys: put, range, delete, in every spelling': [
    post('kv/put', { key: a, value: b64('1') }),
    post('kv/put', { key: a, value: b64('2'), prev_kv: true }),
    post('kv/put', { key: a, value: b64('3'), prevKv: true }),
    post('kv/range', { key: a }),
    post('kv/range', { key: a, range_end: b64('b'), limit: '1', sort_order: 'DESCEND', sort_target: 'MOD' }),
    post('kv/range', { key: a, rangeEnd: b64('b'), limit: 1, sortOrder: 2, sortTarget: 3, keysOnly: true }),
    post('kv/range', { key: a, count_only: true, serializable: true }),
    post('kv/range', { key: a, revision: '99999' }),
    post('kv/range', {
      key: a,
      revision: -1,
      min_mod_revision: '-9223372036854775808',
      max_mod_revision: '9223372036854775807',
    }),
    post('kv/deleterange', { key: a, prev_kv: true }),
    post('kv/deleterange', { key: a }),
    { path: '/v3beta/kv/range', body: { key: a } },
    { path: '/v3alpha/kv/range', body: { key: a } },
    { path: '/v3/kv%2Frange', body: { key: a } },
    // Without a key, so that it changes nothing on the one that serves it.
    { method: 'PUT', path: '/v3/kv/put', body: {} },
    post('kv/deleterange', { key: a }),
  ],
  'keys and values of any bytes': [
    post('kv/put', {
      key: b64('\x00\xff\xfe<>&"\\'),
      value: b64(String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i))),
    }),
    post('kv/range', { key: b64('\x00'), range_end: b64('\x00') }),
    post('kv/deleterange', { key: b64('\x00'), range_end: b64('\x00'), prev_kv: true }),
  ],
  transactions: [
    post('kv/txn', {}),
    post('kv/txn', {
      compare: [{ key: a, target: 'VERSION', result: 'EQUAL', version: '0' }],
      success: [{ requestPut: { key: a, value: b64('1') } }, { request_range: { key: a } }],
    }),
    post('kv/txn', {
      compare: [{ key: a, target: 2, result: 1, mod_revision: 1 }],
      success: [{ request_delete_range: { key: a, prev_kv: true } }],
      failure: [{ request_txn: { success: [{ request_range: { key: a } }] } }],
    }),
    post('kv/txn', { compare: [{ key: a, target: 'VALUE', value: a, version: 1 }] }),
    post('kv/txn', { success: [{ request_put: { key: a } }, { request_put: { key: a } }] }),
    post('kv/txn', { success: [{}] }),
  ],
  'requests that are refused': [
    post('kv/range', {}),
    post('kv/range', ''),
    post('kv/range', undefined),
    post('kv/put', { key: '' }),
    post('kv/put', { key: a, lease: '77' }),
    post('kv/put', { key: a, ignore_value: true, value: a }),
    post('kv/compaction', { revision: '99999' }),
    post('lease/revoke', { ID: '123' }),
    post('lease/grant', { ID: '5', TTL: '9000000001' }),
    post('lease/grant', { ID: '5', TTL: '100' }),
    post('lease/grant', { ID: '5', TTL: '100' }),
    post('kv/lease/timetolive', { ID: '5', keys: true }),
    post('lease/timetolive', { ID: '6' }),
    post('lease/leases', {}),
    post('kv/lease/revoke', { ID: '5' }),
  ],
  'numbers of 64 bits': [
    post('lease/grant', { ID: '9223372036854775807', TTL: '100' }),
    post('lease/grant', { ID: '9007199254740993', TTL: '100' }),
    post('kv/put', { key: a, value: a, lease: '9223372036854775807' }),
    post('kv/range', { key: a }),
    post('kv/txn', {
      compare: [{ key: a, target: 'LEASE', result: 'EQUAL', lease: '9223372036854775807' }],
      success: [{ request_put: { key: a, lease: '9007199254740993' } }, { request_range: { key: a } }],
    }),
    post('lease/timetolive', { ID: '9223372036854775806', keys: true }),
    post('lease/timetolive', { ID: '9007199254740993', keys: true }),
    post('lease/timetolive', { ID: '-9223372036854775808' }),
    post('lease/timetolive', { ID: '3,600' }),
    post('lease/leases', {}),
    post('lease/revoke', { ID: '9007199254740993' }),
    post('lease/revoke', { ID: '9223372036854775807' }),
    post('kv/range', { key: a, revision: '9223372036854775807' }),
    post('kv/compaction', { revision: '9223372036854775807' }),
    post('maintenance/alarm', { action: 'DEACTIVATE', memberID: '18446744073709551615', alarm: 'NOSPACE' }),
    post('cluster/member/remove', { ID: '18446744073709551615' }),
  ],
  'texts that are no JSON, or no such message': [
    ...[
      'abc',
      '{',
      '{"key"',
      '{"key":',
      '{"key":"YQ=="',
      '{key:1}',
      '{"key":1,}',
      "{'key':1}",
      '{"a":tru}',
      '{"a":01}',
      '{"a":1.}',
      '{"a":"\\q"}',
      '{"a":"\\u12"}',
      '{"a":"\t"}',
      '[',
      '{"a":[1 2]}',
      '{"a":1e}',
      '{"a":-x}',
      ...['\\', '\\u1', '\\ux', '\\ "}', '\\`"}', '\\\n"}', '\\é"}', '\\u1é2"}', '\\u123é"}', '\\u1 "}'].map(
        (rest) => `{"a":"${rest}`,
      ),
      ...['é', '\u{1d11e}', '\u00a0', '\u{e0001}', '\x01', '\x7f', '\\'].map((each) => `{"a":${each}}`),
    ].map((text) => post('kv/range', text)),
    ...['[]', 'null', '1', '"x"', 'true'].map((text) => post('kv/range', text)),
    post('kv/range', '{"key":"YQ=="} trailing'),
    post('kv/range', '{"key":"YQ==","key":"YQ=="}'),
    post('kv/range', '{"key":"%%%"}'),
    post('kv/range', '{"key":"YQ"}'),
    post('kv/range', '{"key":"-_8="}'),
    post('kv/range', '{"key":5}'),
    post('kv/range', `{"key":"${a}","limit":"x"}`),
    post('kv/range', `{"key":"${a}","limit":1.5}`),
    post('kv/range', `{"key":"${a}","limit":1e1}`),
    post('kv/range', `{"key":"${a}","limit":9223372036854775808}`),
    post('kv/range', `{"key":"${a}","limit":null,"range_end":null}`),
    post('kv/range', `{"key":"${a}","serializable":"true"}`),
    post('kv/range', `{"key":"${a}","sort_order":"NOPE"}`),
    post('kv/range', `{"key":"${a}","unknown":{"x":[1,{}]},"__proto__":1}`),
    post('kv/txn', '{"success":{}}'),
    post('kv/txn', '{"success":[[]]}'),
    post('kv/txn', '{"success":[1]}'),
    post('kv/range', Buffer.from(`{"key":"${a}","x":"\xff"}`, 'latin1')),
    post('kv/range', Buffer.from('{"key":\xff}', 'latin1')),
  ],
  'every spelling of a number, and what is none': [
    ...[
      '1',
      '"1"',
      '1.0',
      '"1.0"',
      '1e0',
      '10e-1',
      '0.1e1',
      '-0',
      '" 1"',
      '"+1"',
      '"01"',
      '"0x1"',
      '""',
      'true',
      '{}',
    ],
    ...['1e400', '1e19', '-9223372036854775809', '"9223372036854775808"', '"NaN"', '"1_0"', 'null'],
  ].flatMap((number) => [
    post('lease/timetolive', `{"ID":${number}}`),
    post('cluster/member/remove', `{"ID":${number}}`),
    post('kv/range', `{"key":"${a}","sort_order":${number}}`),
  ]),
  'every spelling of bytes and text, and what is none': [
    ...[
      '"YQ"',
      '"YQ="',
      '"YQ==="',
      '"Y Q=="',
      '"YQ\\n=="',
      '"\\u0059Q=="',
      '"Y"',
      '"YR=="',
      '"-_-_"',
      '"-/+_"',
      '"="',
    ].map((bytes) => post('kv/range', `{"key":${bytes}}`)),
    ...['"\\ud800"', '"\\udc00"', '"\\ud800x"', '"\\ud83d\\ude00"', '"\\u0000"', '1', 'null', '["a"]'].map(
      (text) => post('cluster/member/add', `{"peerURLs":[${text}]}`),
    ),
    post('kv/range', '{"unknown":"\\ud800"}'),
    post('cluster/member/add', '{"peerURLs":["\\ud800","x"]}'),
    post('kv/range', `{"a":${'['.repeat(2_000)}${']'.repeat(2_000)}}`),
  ],
  'nobody has the id 0': ['update', 'promote', 'remove'].map((what) =>
    post(`cluster/member/${what}`, { ID: 0 }),
  ),
  'what is too large': [1_400_000, 1_600_000, 2_090_000, 2_100_000, 3_000_000].map((bytes) =>
    post('kv/put', { key: a, value: Buffer.alloc(bytes).toString('base64') }),
  ),
  'a txn with a large answer': [
    post('kv/put', { key: a, value: Buffer.alloc(300_000).toString('base64') }),
    post('kv/txn', { success: [{ request_range: { key: a, range_end: 'AA==', limit: 1 } }] }),
    post('kv/txn', {
      success: [{ request_range: { key: a } }, { request_delete_range: { key: a, prev_kv: true } }],
    }),
  ],
  'paths and methods': [
    get('/v3/kv/range'),
    { method: 'DELETE', path: '/v3/kv/range', body: '{}' },
    { method: 'PUT', path: '/v3/kv/range', body: '{}' },
    post('kv/nope', '{}'),
    post('', '{}'),
    ...['//health', '/./health?serializable=true', '/x/../version', '//metrics', '/health/'].map((path) =>
      get(path),
    ),
    { method: 'HEAD', path: '//health' },
    { path: '//v3/kv/range', body: '{}' },
    { path: '/v3//kv/../kv/range?x', body: '{}' },
    { path: '/v3/kv/range/', body: '{}' },
    ...[
      '/',
      '/nope',
      '/a//b',
      '/v3',
      '/v3/',
      '/v3beta',
      '/v3/kv',
      '/v3/%zz',
      '/v3/KV/range',
      '/v3/kv/range;x',
    ].map((path) => get(path)),
    { path: '/v3', body: '{}' },
    { method: 'OPTIONS', path: '/v3/kv/range' },
    { method: 'OPTIONS', path: '/nope' },
    ...['/health', '/version'].flatMap((path) => [
      { method: 'HEAD', path },
      { method: 'POST', path, body: 'x' },
      { method: 'DELETE', path },
    ]),
    get('/health'),
    get('/health', { Origin: 'http://some.where' }),
    get('/livez'),
    ...['/readyz', '/readyz/linearizable_read?verbose', '/readyz/nope', '/livez?verbose&exclude=x'].map(
      (path) => get(path),
    ),
    get('/debug/pprof/heap'),
    get('/v2/keys'),
  ],
  'headers: timeouts, metadata, kinds of content': [
    ...['1n', '10S', '0S', '-1S', '100000000S', '', '1', 'soon', '1.5S'].map((time) => ({
      'Grpc-Timeout': time,
    })),
    ...['text/plain', 'application/json', 'application/x-www-form-urlencoded'].map((type) => ({
      'Content-Type': type,
    })),
    { 'Grpc-Metadata-hasleader': 'true' },
    { 'Grpc-Metadata-x-bin': '%' },
    { Origin: 'http://else.where' },
    { Origin: 'http://else.where', 'Content-Type': 'application/json' },
  ].map((headers) => ({ ...post('kv/range', { key: a }), headers })),
  'streams that end': [
    post('lease/grant', { ID: '9', TTL: '100' }),
    post('lease/keepalive', '{"ID":9}{"ID":"999"}\n {"ID":9}'),
    post('lease/keepalive', ''),
    post('lease/keepalive', 'abc'),
    post('lease/revoke', { ID: '9' }),
  ],
  'the member itself': [
    post('maintenance/alarm', {}),
    post('maintenance/alarm', { action: 'GET', alarm: 'NOSPACE' }),
    post('maintenance/defragment', {}),
    post('maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE', memberID: 5 }),
    post('kv/put', { key: a }),
    get('/health'),
    get('/health?exclude=NOSPACE'),
    post('maintenance/alarm', { action: 'DEACTIVATE', alarm: 'NOSPACE', memberID: 5 }),
    post('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT', memberID: 5 }),
    get('/health'),
    get('/readyz/data_corruption'),
    post('kv/put', { key: a }),
    post('kv/range', { key: a }),
    post('maintenance/alarm', { action: 'DEACTIVATE', alarm: 'CORRUPT', memberID: 5 }),
    post('maintenance/hash', 'x'),
    post('maintenance/hashkv', {}),
    post('maintenance/transfer-leadership', { targetID: '5' }),
    ...['', 'x', '3.5', '3.6', '3.6.0', '3.7'].map((version) =>
      post('maintenance/downgrade', { action: 'VALIDATE', version }),
    ),
    post('cluster/member/remove', { ID: '1' }),
    post('cluster/member/add', { peerURLs: ['http://a'] }),
  ],
  'locks and elections': [
    post('lease/grant', { ID: '70', TTL: '100' }),
    post('lock/lock', { name: a, lease: '70' }),
    post('lock/lock', { name: a, lease: '999' }),
    post('lock/unlock', {}),
    post('lock/unlock', { key: b64('a/46') }),
    post('election/campaign', {}),
    post('election/campaign', { name: b64('e'), lease: '70', value: a }),
    post('election/leader', { name: b64('e') }),
    post('election/leader', { name: b64('none') }),
    post('election/proclaim', { value: a }),
    post('election/resign', { leader: { name: b64('e'), key: b64('e/46'), rev: '1', lease: '70' } }),
    post('lease/revoke', { ID: '70' }),
  ],
};

describe.skipIf(!installed)('HTTP: same requests, same answers as etcd', () => {
  let processes: ServerProcess[] = [];
  const used = new Set<string>();

  beforeAll(async () => {
    processes = await Promise.all([startQuorate(), startEtcd()].map(whenVersioned));
  }, 60_000);
  afterAll(() => Promise.all(processes.map((server) => server.stop())));

  async function compare(step: HttpStep): Promise<void> {
    const [ours, theirs] = await Promise.all(
      processes.map(async ({ endpoint }) => comparable(await exchange(endpoint, step))),
    );
    if (same(ours!, theirs!)) return;
    const known = HTTP_DIFFERENCES.find((difference) => difference.explains(step, theirs!, ours!));
    if (known !== undefined) used.add(known.name);
    else
      expect(ours, `${step.method ?? 'POST'} ${step.path} ${String(step.body).slice(0, 300)}`).toEqual(
        theirs,
      );
  }

  it.each(Object.entries(CASES))('%s', async (_, steps) => {
    for (const step of steps) await compare(step);
  });

  it('metrics of one name have one type, and the same labels', async () => {
    const step = get('/metrics');
    const [ours, theirs] = await Promise.all(
      processes.map(async ({ endpoint }) => metricsOf(String((await exchange(endpoint, step)).body))),
    );
    const shared = [...ours!.keys()].filter((name) => theirs!.has(name));
    expect(shared.length).toBeGreaterThan(35);
    for (const name of shared) expect([name, ours!.get(name)]).toEqual([name, theirs!.get(name)]);
    expect([...ours!.keys()].filter((name) => name.startsWith('etcd_') && !theirs!.has(name))).toEqual([]);
  });

  it.each([
    ...['gzip', 'deflate, gzip, br', 'gzip;q=0.001', 'gzip ; q=1.0', 'identity;q=0.5, gzip', 'gzip, *;q=0'],
    ...['', '*', 'br', 'GZIP', 'x-gzip', 'gzip;q=0', 'gzip;q=2', 'gzip;q=', 'gzip, identity', 'gzip, *'],
    ...['gzip;q=0.5, identity;q=0.6', 'gzip;q=0, *', 'identity;q=0', 'identity;q=0, *', 'gzip;q=0, gzip'],
  ])('metrics have the same encoding for "%s"', async (accepted) => {
    const [ours, theirs] = await Promise.all(
      processes.map(async ({ endpoint }) => {
        const headers = { 'Accept-Encoding': accepted };
        const response = await fetch(`http://${endpoint}/metrics`, { headers });
        expect(await response.text()).toContain('etcd_server_has_leader');
        return response.headers.get('Content-Encoding');
      }),
    );
    expect(ours).toBe(theirs);
  });

  it('every known difference explains something', () => {
    expect([...used].sort()).toEqual(HTTP_DIFFERENCES.map(({ name }) => name).sort());
  });

  it('random requests', async () => {
    await fc.assert(
      fc.property(fc.array(randomRequest, { maxLength: 25 }), async (requests) => {
        for (const request of requests) await compare(request);
      }),
      {
        numRuns: 40 * Number(process.env.QUORATE_TEST_SCALE ?? 1),
        seed: Number(process.env.QUORATE_SEED ?? 1),
      },
    );
  }, 120_000);
});

/** Name to type and names of labels, of every metric that has a sample. */
function metricsOf(text: string): Map<string, string> {
  const types = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name!, type!]));
  const metrics = new Map<string, string>();
  for (const [, sample, labels = ''] of text.matchAll(/^([a-z0-9_]+)(?:\{(.*)\})? \S+$/gm)) {
    const name = types.has(sample!) ? sample! : sample!.replace(/_(bucket|sum|count)$/, '');
    const names = [...labels.matchAll(/([A-Za-z_]+)="/g)]
      .map((match) => match[1]!)
      .filter((label) => label !== 'le');
    metrics.set(name, `${types.get(name)} ${names.sort().join()}`);
  }
  return metrics;
}
