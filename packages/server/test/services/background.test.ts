/** A real member runs its long jobs through the scheduler, and in the slices that this allows. */
import { join } from 'node:path';
import { RangeRequest, services as rpc, WatchRequest } from '@quorate/proto';
import { afterEach, beforeEach, expect, type MockInstance, test, vi } from 'vitest';
import { SnapshotFiles } from '../../src/services/maintenance/snapshot-files.ts';
import { createServices, type Services } from '../../src/services/services.ts';
import { TestStreamCall } from '../support/calls.ts';
import { call } from '../support/direct-calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const KV = rpc['etcdserverpb.KV'];
const ALL = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
const KEYS = 1_000;

let running: RunningMember;
let services: Services;
let slices: MockInstance;

beforeEach(async () => {
  // With so long a full slice, only the scheduler's limit makes a read yield.
  running = await runMember({ storeLimits: { sliceMs: 60_000 } });
  const { member } = running;
  const snapshotFiles = new SnapshotFiles(join(member.config.dataDirectory, 'spool'));
  services = createServices(member, { snapshotFiles });
  await Promise.all(
    Array.from({ length: KEYS }, (_, i) => call(services.handlers, KV.Put, { key: Buffer.from(`${i}`) })),
  );
  vi.spyOn(member.env.scheduler!, 'sliceMs', 'get').mockReturnValue(0);
  slices = vi.spyOn(member.env.scheduler!, 'add');
});
afterEach(() => {
  services.close();
  return running.stop();
});

/** Resolves once the call has ended, or has sent `responses`. */
async function stream(
  path: string,
  request: Uint8Array,
  responses = Number.POSITIVE_INFINITY,
): Promise<void> {
  const handler = services.handlers.get(path);
  if (handler?.kind !== 'stream') throw new Error('a stream handler is wanted');
  const call = new TestStreamCall(path, {});
  const listener = handler.open(call);
  listener.onMessage(request);
  listener.onHalfClose();
  await vi.waitUntil(() => call.ended?.status === 0 || call.messages.length >= responses, {
    timeout: 20_000,
  });
}

const replay = WatchRequest.encode({ createRequest: { ...ALL, startRevision: 2n } });

test.each([
  ['a list', 4, () => call(services.handlers, KV.Range, ALL)],
  ['a hash', 10, () => call(services.handlers, rpc['etcdserverpb.Maintenance'].HashKV, {})],
  [
    'a stream of small chunks',
    1,
    () => stream(KV.RangeStream.path, RangeRequest.encode({ ...ALL, limit: 50n })),
  ],
  ['a snapshot', 25, () => stream(rpc['etcdserverpb.Maintenance'].Snapshot.path, Buffer.of())],
  ['a replay', KEYS / 2, () => stream(rpc['etcdserverpb.Watch'].Watch.path, replay, 2)],
])('%s takes at least %i slices', async (_name, count, run) => {
  await run();
  expect(slices.mock.calls.length).toBeGreaterThanOrEqual(count);
});

test('a get and a put take none', async () => {
  await call(services.handlers, KV.Put, { key: Buffer.from('1') });
  await call(services.handlers, KV.Range, { key: Buffer.from('1') });
  expect(slices).not.toHaveBeenCalled();
});
