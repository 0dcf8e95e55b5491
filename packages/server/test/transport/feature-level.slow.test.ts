/** No message passes between a member and a release that is too old for the cluster's feature level. */
import { expect, onTestFinished, test } from 'vitest';
import { FEATURE_LEVEL, PREVIOUS_LEVEL } from '../../src/membership/features.ts';
import { fetchCluster } from '../../src/transport/fetch-cluster.ts';
import { HostResolver } from '../../src/transport/host-resolver.ts';
import { loggingEnv, openPeer, until, urlOf } from '../support/peer-networks.ts';

test('an older peer is cut off in both directions when the level rises, and is told why', async () => {
  let level = 0;
  const { env, lines } = loggingEnv();
  const [current, older] = [
    await openPeer(1n, { clusterLevel: () => level }),
    await openPeer(2n, { env, featureLevel: PREVIOUS_LEVEL }),
  ];
  onTestFinished(() => Promise.all([current.close(), older.close()]).then(() => {}));
  const connect = () => current.setPeers(new Map([[2n, [urlOf(older)]]]));
  connect();
  older.setPeers(new Map([[1n, [urlOf(current)]]]));
  await until(() => current.connectedSince(2n) !== null && older.connectedSince(1n) !== null);

  level = FEATURE_LEVEL;
  let reconnects = 0;
  for (const network of [current, older]) network.onPresence(() => reconnects++);
  connect();
  expect(current.connectedSince(2n)).toBeNull();
  await until(() =>
    lines.some(({ fields }) => `${fields.reason}`.includes(`level ${PREVIOUS_LEVEL} is too old`)),
  );
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect([reconnects, older.connectedSince(1n)]).toEqual([0, null]);
});

test('a release before the previous one is refused at any level of the cluster, and both logs say what to do', async () => {
  const logs = [loggingEnv(), loggingEnv()];
  const current = await openPeer(1n, { env: logs[0].env });
  const older = await openPeer(2n, { env: logs[1].env, featureLevel: PREVIOUS_LEVEL - 1 });
  onTestFinished(() => Promise.all([current.close(), older.close()]).then(() => {}));
  current.setPeers(new Map([[2n, [urlOf(older)]]]));
  older.setPeers(new Map([[1n, [urlOf(current)]]]));
  const step = `upgrade every member to the release of level ${PREVIOUS_LEVEL} first`;
  await until(() => logs.every(({ lines }) => lines.some(({ fields }) => `${fields.reason}`.includes(step))));
  expect([current.connectedSince(2n), older.connectedSince(1n)]).toEqual([null, null]);
});

test('a release that is too old cannot begin to join', async () => {
  const newer = await openPeer(1n, { clusterLevel: () => FEATURE_LEVEL + 1 });
  onTestFinished(() => newer.close());
  const { env } = loggingEnv();
  const options = { env, resolver: new HostResolver(env), timeoutMs: 10_000 };
  await expect(fetchCluster([urlOf(newer)], options)).rejects.toThrow('too old for this cluster');
});
