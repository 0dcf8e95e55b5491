/** An abandoned unary call must still end, because the transport counts it as in flight until then. */
import { RangeRequest, services } from '@quorate/proto';
import { expect, test } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { kvHandlers } from '../../src/services/kv/kv.ts';
import { TestUnaryCall } from '../support/calls.ts';

test('err-ErrGRPCCanceled a range whose caller goes while the read is being confirmed', () => {
  let confirmed: (error: null) => void = () => {};
  const member = {
    env: {},
    limits: {},
    memory: {},
    leader: 1n,
    ended: false,
    confirmRead: (_deadlineMs: number, done: typeof confirmed) => {
      confirmed = done;
    },
  } as unknown as Member;
  const { path } = services['etcdserverpb.KV'].Range;
  const range = new Map(kvHandlers(member, {} as Parameters<typeof kvHandlers>[1])).get(path)!;
  if (range.kind !== 'unary') throw new Error('a unary handler is wanted');
  const call = new TestUnaryCall(path, {});
  range.handle(RangeRequest.encode({ key: Buffer.from('a') }), call);
  call.cancel();
  expect(call.failure).toBeNull();
  confirmed(null);
  expect(call.failure).toEqual({ status: 1, message: 'etcdserver: request canceled' });
});
