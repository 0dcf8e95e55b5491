/** Large read requests that wait for a quorum share a bound on their memory. */
import { errorFacts, services as rpc } from '@quorate/proto';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DomainError, type Done } from '../../src/errors.ts';
import { call, callStream } from '../support/direct-calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const KV = rpc['etcdserverpb.KV'];
const Auth = rpc['etcdserverpb.Auth'];
const { Leader, Observe } = rpc['v3electionpb.Election'];
const TOO_MANY = errorFacts.TOO_MANY_REQUESTS.message;
const key = Buffer.alloc(1_000_000, 'k');

let running: RunningMember;
let waiting: Done[];

/** One client has taken its share of the account's 8 MB. */
beforeEach(async () => {
  running = await runMember({ unsafeNoFsync: true, memoryBytes: 128_000_000 });
  waiting = [];
  vi.spyOn(running.member, 'confirmRead').mockImplementation((_, done) => void waiting.push(done));
  for (let count = 0; count < 6; count++) call(running.services.handlers, KV.Range, { key }).catch(() => {});
  expect(waiting).toHaveLength(6);
});
afterEach(() => running.stop());

test('further large ones are refused, whatever their method', async () => {
  const { handlers } = running.services;
  await expect(call(handlers, KV.Range, { key })).rejects.toThrow(TOO_MANY);
  await expect(call(handlers, KV.Txn, { success: [{ requestRange: { key } }] })).rejects.toThrow(TOO_MANY);
  await expect(call(handlers, Leader, { name: key })).rejects.toThrow(TOO_MANY);
  const name = 'n'.repeat(key.length);
  await expect(call(handlers, Auth.UserGet, { name })).rejects.toThrow(TOO_MANY);
  const streams = [
    callStream(handlers, KV.RangeStream.path, [KV.RangeStream.request.encode({ key })]),
    callStream(handlers, Observe.path, [Observe.request.encode({ name: key })]),
  ];
  for (const { message } of await Promise.all(streams)) expect(message).toContain(TOO_MANY);
});

test('a small one still waits, and so does a large one once another has ended', () => {
  const { handlers } = running.services;
  void call(handlers, KV.Range, { key: Buffer.from('small') });
  waiting[0]!(new DomainError('REQUEST_TIMED_OUT'));
  void call(handlers, KV.Range, { key });
  expect(waiting).toHaveLength(8);
});
