/** LeaseTimeToLive for a lease whose keys take several turns to list. */
import type { UnaryCall, UnaryHandler } from '@quorate/grpc-server';
import { errorFacts, services as rpc } from '@quorate/proto';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { AuthorizedCall } from '../../src/services/auth/authorized-call.ts';
import { ResponseHeader } from '../../src/services/header.ts';
import { createLeaseService } from '../../src/services/lease/lease.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { call } from '../support/direct-calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const { LeaseGrant, LeaseTimeToLive } = rpc['etcdserverpb.Lease'];
const ID = 7n;
const REQUEST = { ID, keys: true };
/** Exactly three pages. */
const NAMES = Array.from({ length: 3_072 }, (_, index) => `key-${1_000 + index}`);

let running: RunningMember;
let pages: number;
let afterPage: () => void;

beforeAll(async () => {
  running = await runMember({ unsafeNoFsync: true, maxTxnOps: NAMES.length });
  const { handlers } = running.services;
  await call(handlers, LeaseGrant, { ID, TTL: 600n });
  const success = NAMES.map((name) => ({ requestPut: { key: Buffer.from(name), lease: ID } }));
  await call(handlers, rpc['etcdserverpb.KV'].Txn, { success });
});
afterAll(() => running.stop());

beforeEach(() => {
  const { store } = running.member;
  const read = store.leaseKeys.bind(store);
  pages = 0;
  afterPage = () => {};
  vi.spyOn(store, 'leaseKeys').mockImplementation((...page) => {
    pages++;
    // Uses up the slice.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
    afterPage();
    return read(...page);
  });
});
afterEach(() => void vi.restoreAllMocks());

/** Without the interceptor, which would wrap the call. */
async function failureOf(asked: TestUnaryCall, asServed: UnaryCall = asked): Promise<string> {
  const service = createLeaseService(running.member, new ResponseHeader(1n, 1n, running.member));
  onTestFinished(() => service.close());
  const handler = new Map(service.handlers).get(LeaseTimeToLive.path) as UnaryHandler;
  handler.handle(LeaseTimeToLive.request.encode(REQUEST), asServed);
  return vi.waitFor(() => asked.failure!.message, 10_000);
}

test('every key is listed once, and others get turns meanwhile', async () => {
  const pagesAtTurn: number[] = [];
  afterPage = () => setImmediate(() => pagesAtTurn.push(pages));
  const { keys, grantedTTL } = await call(running.services.handlers, LeaseTimeToLive, REQUEST);
  expect(keys.map((key) => Buffer.from(key).toString())).toEqual(NAMES);
  expect(grantedTTL).toBe(600n);
  expect(pagesAtTurn[0]).toBe(1);
});

test('keys that do not fit into memory are refused', async () => {
  vi.spyOn(running.member.limits, 'maxCallBytes', 'get').mockReturnValue(30_000);
  await expect(call(running.services.handlers, LeaseTimeToLive, REQUEST)).rejects.toThrow('--memory-limit');
});

test('the listing ends when its caller has gone', async () => {
  const asked = new TestUnaryCall(LeaseTimeToLive.path, {});
  afterPage = () => asked.cancel();
  expect(await failureOf(asked)).toBe(errorFacts.REQUEST_CANCELED.message);
  expect(pages).toBe(1);
});

test('the permission has to hold for each page, not only at the end', async () => {
  const asked = new TestUnaryCall(LeaseTimeToLive.path, {});
  const authorized = Object.assign(new AuthorizedCall(asked, null), {
    reply: asked.reply.bind(asked),
    fail: asked.fail.bind(asked),
    recheck: () => (pages === 1 ? ('PERMISSION_DENIED' as const) : null),
  });
  expect(await failureOf(asked, authorized)).toBe(errorFacts.PERMISSION_DENIED.message);
});
