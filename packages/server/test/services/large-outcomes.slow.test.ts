/** Large records in the answers to writes and txns, which are lent to the transport and then freed. */
import { schemaOf, services, Compare_CompareTarget as Target } from '@quorate/proto';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { jsonChunks } from '../../src/http/json/encode.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const { Put, DeleteRange, Txn } = services['etcdserverpb.KV'];
const key = Buffer.from('key');
const value = Buffer.alloc(100_000, 'value');
const put = { key, prevKv: true };
const get = { requestRange: { key } };
const hasValue = { key, target: Target.VALUE, value };

class LendingCall extends TestUnaryCall {
  parts: readonly Uint8Array[] = [];
  onSent: (() => void) | undefined;

  replyParts(parts: readonly Uint8Array[], onSent?: () => void): void {
    this.parts = parts;
    this.onSent = onSent;
    this.reply(Buffer.concat(parts));
  }
}

let running: RunningMember;

async function send({ path }: { path: string }, request: Uint8Array): Promise<LendingCall> {
  const handler = running.services.handlers.get(path)!;
  if (handler.kind !== 'unary') throw new Error('a unary handler is wanted');
  const call = new LendingCall(path, {});
  handler.handle(request, call);
  await vi.waitUntil(() => call.response ?? call.failure, { timeout: 20_000, interval: 2 });
  expect(call.failure).toBeNull();
  return call;
}

afterEach(() => running.stop());

describe.each([
  { place: 'the memtable', isFlushed: false },
  { place: 'LMDB', isFlushed: true },
])('a large value in $place', ({ isFlushed }) => {
  beforeEach(async () => {
    running = await runMember();
    await send(Put, Put.request.encode({ key, value }));
    if (!isFlushed) return;
    await new Promise((resolve) => running.member.store.flush(resolve));
    running.member.store.releaseMemory();
  });

  const txn = Txn.request.encode;
  test.each([
    ['a put', Put, Put.request.encode(put)],
    ['a put that keeps it', Put, Put.request.encode({ ...put, ignoreValue: true })],
    ['a delete', DeleteRange, DeleteRange.request.encode(put)],
    ['a read-only txn', Txn, txn({ compare: [hasValue], success: [get] })],
    ['a txn that compares it', Txn, txn({ compare: [hasValue], success: [{ requestPut: put }] })],
    ['a conflict', Txn, txn({ compare: [{ key }], success: [{ requestPut: put }], failure: [get] })],
    ['a nested txn', Txn, txn({ success: [{ requestTxn: { success: [{ requestDeleteRange: put }] } }] })],
  ])('is lent to the answer of %s', async (_, method, request) => {
    const { store } = running.member;
    const { revision } = store;
    const { parts, onSent } = await send(method, request);
    const schema = schemaOf(`etcdserverpb.${method.path.split('/').at(-1)}Response`);
    expect([...jsonChunks(parts, schema)].join('')).toContain(`"value":"${value.toString('base64')}"`);
    const record = parts.find(({ length }) => length > value.length)!;
    onSent!();
    expect(record.length === 0).toBe(isFlushed);
    expect(value.equals(store.getAt(key, revision)!.value)).toBe(true);
  });

  test('survives a put that keeps it without returning it', async () => {
    await send(Put, Put.request.encode({ key, ignoreValue: true }));
    const record = running.member.store.get(key)!;
    expect([record.version, value.equals(record.value)]).toEqual([2, true]);
  });
});
