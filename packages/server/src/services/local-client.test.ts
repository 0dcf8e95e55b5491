import { type Handler, Status } from '@quorate/grpc-server';
import { errorFacts, services } from '@quorate/proto';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { LocalClient } from './local-client.ts';

const { Range, Put } = services['etcdserverpb.KV'];

/** A client whose first calls fail as they do in an election. */
function interrupted(times: number) {
  let left = times;
  const handler: Handler = {
    kind: 'unary',
    handle: (_, call) =>
      left-- > 0
        ? call.fail(Status.UNAVAILABLE, errorFacts.LEADER_CHANGED.message)
        : call.reply(new Uint8Array()),
  };
  const handlers = new Map([Range, Put].map(({ path }) => [path, handler]));
  const metadata = { get: () => undefined, entries: () => [] };
  return new LocalClient({ handlers, env: new SimEnv(), metadata, peer: '' });
}

test('a read is repeated after an election, but not for ever', async () => {
  expect(await interrupted(2).kv.get('a')).toBeNull();
  await expect(interrupted(1_000).kv.get('a')).rejects.toMatchObject({ code: 'LEADER_CHANGED' });
});

test('a write is not repeated', async () => {
  await expect(interrupted(1).kv.put('a', 'b')).rejects.toMatchObject({ code: 'LEADER_CHANGED' });
});
