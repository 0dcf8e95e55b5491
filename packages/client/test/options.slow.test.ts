/**
 * What a JavaScript caller can get wrong. No server listens, so a call that is not refused fails otherwise.
 */
import { expect, test } from 'vitest';
import * as sdk from '../src/index.ts';
import { compare, connect, op, prefix } from '../src/index.ts';
import * as recipes from '../src/recipes/index.ts';

// biome-ignore lint/suspicious/noExplicitAny: these calls are what the types forbid.
type Untyped = any;
const loose: Untyped = { ...sdk, ...recipes };

const mistakes: [string, (client: Untyped) => unknown][] = [
  ['unknown option "ttl"', (client) => client.kv.put('k', 'v', { ttl: 1 })],
  ['options must be an object', (client) => client.kv.put('k', 'v', 60)],
  ['"lease" must be a bigint', (client) => client.kv.put('k', 'v', { lease: { id: 1n } })],
  ['"lease" must be a bigint', (client) => client.kv.put('k', 'v', { lease: 2 ** 60 })],
  ['unknown option "revision"', (client) => client.watch('k', { revision: 1 })],
  [`"without" must be 'puts' or 'deletes'`, (client) => client.watch('k', { without: 'put' })],
  [`"order" must be 'ascend' or 'descend'`, (client) => client.kv.range(prefix(''), { order: 'desc' })],
  ['"sortBy" must be', (client) => client.kv.range(prefix(''), { sortBy: 'modified' })],
  ['"serializable" must be true or false', (client) => client.kv.get('k', { serializable: 'false' })],
  ['"signal" must be an AbortSignal', (client) => client.kv.get('k', { signal: new AbortController() })],
  ['unknown option "minModRevision"', (client) => client.kv.count('k', { minModRevision: 1 })],
  ['unknown option "limit"', (client) => client.kv.scan('k', { limit: 1 }).next()],
  ['unknown option "prefix"', (client) => client.kv.delete('k', { prefix: true })],
  ['unknown option "physically"', (client) => client.kv.compact(1, { physically: true })],
  ['unknown option "timeout"', (client) => client.kv.txn().commit({ timeout: 1 })],
  ['unknown option "timeoutMs"', () => loose.op.get('k', { timeoutMs: 1 })],
  ['unknown option "ttlSec"', () => loose.op.put('k', 'v', { ttlSec: 1 })],
  ['unknown option "prevKv"', () => loose.op.delete('k', { prevKv: true })],
  ['if() takes conditions', (client) => client.kv.txn().if([compare.version('k', '=', 0)])],
  ['take operations', (client) => client.kv.txn().do(compare.version('k', '=', 0))],
  ['"ttlSec" must be a number', (client) => client.lease.grant({ ttlSec: 1 })],
  ['unknown option "ID"', (client) => client.lease.grant(1, { ID: 1n })],
  ['unknown option "key"', (client) => client.lease.timeToLive(1n, { key: true })],
  ['unknown option "timeoutMs"', (client) => client.lease.keepAlive(1n, { timeoutMs: 1 })],
  ['unknown option "x"', (client) => client.lease.keepAliveOnce(1n, { x: 1 })],
  ['unknown option "x"', (client) => client.lease.revoke(1n, { x: 1 })],
  ['unknown option "linearizable"', (client) => client.cluster.memberList({ linearizable: false })],
  ['unknown option "x"', (client) => client.maintenance.status({ x: 1 })],
  ['unknown option "x"', (client) => client.maintenance.snapshot({ x: 1 }).next()],
  ['unknown option "noPassword"', (client) => client.auth.addUser('u', '', { noPassword: true })],
  ['"access" must be', (client) => client.auth.grantPermission('r', 'readWrite', 'k')],
  ['unknown option "hosts"', () => loose.connect({ hosts: '127.0.0.1:1' })],
  ['unknown option "cacert"', () => loose.connect({ endpoints: '127.0.0.1:1', tls: { cacert: '' } })],
  ['unknown option "user"', () => loose.connect({ endpoints: '127.0.0.1:1', auth: { user: 'u' } })],
  ['unknown option "ttl"', (client) => loose.openLeaseSession(client, { ttl: 1 })],
  ['unknown option "waitMs"', (client) => loose.lock({ client }, 'l', { waitMs: 1 })],
  ['unknown option "waitMs"', (client) => loose.tryLock({ client }, 'l', { waitMs: 1 })],
  ['unknown option "x"', (client) => loose.campaign({ client }, 'l', '', { x: 1 })],
  ['unknown option "x"', (client) => loose.leader(client, 'l', { x: 1 })],
  ['unknown option "x"', (client) => loose.observe(client, 'l', { x: 1 }).next()],
  ['unknown option "destPrefix"', (client) => loose.mirror(client, client, { destPrefix: '' }).next()],
  ['"session" must be a session', (client) => loose.createKey(client, 'k', '', { session: 1n })],
  ['"session" must be a session', (client) => loose.createKey(client, 'k', '', { session: { id: 1n } })],
  ['unknown option "lease"', (client) => loose.createSequentialKey(client, 'k', '', { lease: 1n })],
  ['unknown option "leaseId"', (client) => new loose.Barrier(client, 'b').hold({ leaseId: 1n })],
  ['unknown option "wait"', (client) => new loose.Barrier(client, 'b').wait({ wait: 1 })],
  ['unknown option "delta"', (client) => new loose.Counter(client, 'c').add(1, { delta: 1 })],
  ['unknown option "ttlSec"', (client) => new loose.Queue(client, 'q').push('', { ttlSec: 1 })],
  ['unknown option "timeoutMs"', (client) => new loose.Queue(client, 'q').take({ timeoutMs: 1 })],
  ['unknown option "ttlSec"', (client) => new loose.ServiceRegistry(client).register({}, { ttlSec: 1 })],
  ['unknown option "tag"', (client) => new loose.ServiceRegistry(client).list('s', { tag: 'a' })],
  ['"tags" must be', (client) => new loose.ServiceRegistry(client).watch('s', { tags: 'a' }).next()],
  ['unknown option "prefix"', (client) => client.view('k', { prefix: true })],
  ['unknown option "retries"', (client) => client.transact(() => {}, { retries: 1 })],
  ['unknown option "ttl"', (client) => client.transact((tx: Untyped) => tx.put('k', '', { ttl: 1 }))],
  ['unknown option "ttl"', (client) => client.withLock('l', () => {}, { ttl: 1 })],
  ['"work" must be a function', (client) => client.whileLeader('l', 'value', {})],
  ['a Standard Schema validator', (client) => client.collection('c/', { schema: {} })],
  ['unknown option "ttl"', (client) => client.collection('c/').put('k', 1, { ttl: 1 })],
];

test.each(mistakes)('is refused at once: %s', async (message, mistake) => {
  await using client = connect({ endpoints: '127.0.0.1:1', callTimeoutMs: 1 });
  await expect(async () => mistake(client)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(message),
  });
});

test('an option that is undefined counts as absent', () => {
  expect(loose.op.put('k', 'v', { lease: undefined })).toEqual(op.put('k', 'v'));
});
