/** A cluster that returns at a lower revision, as after a restore that does not bump it. */
import { RangeResponse, WatchResponse } from '@quorate/proto';
import { findEtcd, freePorts, startEtcd, startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { connect, WatchCanceledError } from '../src/index.ts';
import { answer, frame, grpcServer, HEADERS, onRequest, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

const servers = [{ name: 'Quorate', start: startQuorate }];
if (findEtcd() !== null) servers.push({ name: 'etcd', start: startEtcd });

test.each(servers)('$name: watches end with a typed error, and new ones work', async ({ start }) => {
  const [clientPort] = (await freePorts(1)) as [number];
  let server = await start({ clientPort });
  onTestFinished(() => server.stop());
  await using client = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
  const watch = client.watch('k');
  await watch.created;
  const events = watch.events();
  let revision = 0;
  for (let i = 0; i < 20; i++) {
    ({ revision } = (await client.kv.put('k', `${i}`)).header);
    await events.next();
  }
  await server.stop();
  // This one is created only after the loss, from what was read before it.
  const changed = client.waitForChange('other', revision, 600_000);
  server = await start({ clientPort });
  const error = await events.next().catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(WatchCanceledError);
  expect(error).toMatchObject({ code: 'REVISION_WENT_BACKWARDS', header: { revision: 1 } });
  await changed;

  const future = client.watch('k', { startRevision: 3 });
  await future.created;
  for (const value of ['skipped', 'seen']) await client.kv.put('k', value);
  expect((await future.events().next()).value?.kv.text).toBe('seen');
});

test('a member that lags is no restore', async () => {
  let streams = 0;
  const asked = Promise.withResolvers<void>();
  const endpoint = await grpcServer((stream, path) => {
    if (path.endsWith('/Range')) {
      answer(stream, RangeResponse.encode({ header: { revision: 20 } }));
      setTimeout(asked.resolve, 100);
      return;
    }
    const isFirst = ++streams === 1;
    stream.respond(HEADERS, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '14' }));
    onRequest(stream, () => {
      stream.write(frame(WatchResponse.encode({ created: true, header: { revision: isFirst ? 20 : 5 } })));
      const events = [{ kv: { modRevision: 21 } }];
      if (isFirst) stream.end();
      else void asked.promise.then(() => stream.write(frame(WatchResponse.encode({ events }))));
    });
  });
  await using client = connect(endpoint);
  expect((await client.watch('k').events().next()).value?.kv.modRevision).toBe(21);
});
