/**
 * Kubernetes itself on three members: the programs of its control plane.
 *
 * `QUORATE_CLIENTS_AGAINST=etcd` runs the same on the real one.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, type ServerKind } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../support/program.ts';
import { ControlPlane, hasKubernetes, type KubernetesObject } from './control-plane.ts';
import { Informer } from './informer.ts';

const SCALE = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const KIND = (process.env.QUORATE_CLIENTS_AGAINST ?? 'quorate') as ServerKind;
const OBJECTS = 1_000 * SCALE;
const WATCHERS = 200;
const WRITERS = 32;

const ORDERS = '/apis/shop.test/v1/namespaces/default/orders';
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'orders.shop.test' },
  spec: {
    group: 'shop.test',
    scope: 'Namespaced',
    names: { plural: 'orders', singular: 'order', kind: 'Order' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: { spec: { type: 'object', properties: { amount: { type: 'integer', minimum: 0 } } } },
          },
        },
      },
    ],
  },
};
const order = (number: number) => ({
  apiVersion: 'shop.test/v1',
  kind: 'Order',
  metadata: { name: `order-${number}` },
  spec: { amount: number },
});

describe.skipIf(!hasKubernetes)(`the control plane of Kubernetes on ${KIND}`, () => {
  let folder: string;
  let cluster: Cluster;
  let plane: ControlPlane;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'quorate-kubernetes-'));
    cluster = await Cluster.start({ kind: KIND, size: 3, readyTimeoutMs: 240_000 });
    const members = cluster.members.map(({ directEndpoint }) => `http://${directEndpoint}`);
    plane = await ControlPlane.start(join(folder, 'plane'), members);
  }, 600_000);
  afterAll(async () => {
    await plane?.stop();
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  /** The leader is killed and comes back. */
  async function loseLeader(): Promise<void> {
    const leader = await cluster.waitForLeader();
    await leader.end('SIGKILL');
    await cluster.waitForLeader(undefined, leader);
    cluster.restart(leader);
    await cluster.waitUntilServing(cluster.members);
  }

  /** Retries until the object exists. */
  async function create(path: string, object: object): Promise<void> {
    for (;;) {
      const { status, json } = await plane.call('POST', path, object);
      // 409 means that an earlier attempt succeeded, but its response was lost.
      if (status === 201 || status === 409) return;
      if (status < 500 && status !== 429 && status !== 404)
        throw new Error(`${status} ${JSON.stringify(json)}`);
      await sleep(50);
    }
  }

  it(`serves custom resources: ${WATCHERS} watchers see each of ${OBJECTS} once while the leader dies`, async () => {
    await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);
    await eventually(async () => expect((await plane.call('GET', ORDERS)).status).toBe(200));
    const informers = Array.from({ length: WATCHERS }, () => new Informer());
    const following = informers.map((informer) => informer.follow(plane, ORDERS));

    let next = 0;
    let death = Promise.resolve();
    const write = async () => {
      while (next < OBJECTS) {
        const number = next++;
        if (number === Math.floor(OBJECTS / 3)) death = loseLeader();
        await create(ORDERS, order(number));
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, write));
    await death;
    const refused = await plane.call('POST', ORDERS, { ...order(OBJECTS), spec: { amount: -1 } });
    expect(refused.status).toBe(422);

    await eventually(() => {
      for (const informer of informers) expect(informer.names.size).toBe(OBJECTS);
    });
    expect(informers.flatMap((informer) => informer.faults)).toEqual([]);
    const names = new Set<string>();
    let rest = '';
    do {
      const { json } = await plane.call('GET', `${ORDERS}?limit=500&continue=${rest}`);
      const page = json as { metadata: { continue?: string }; items: KubernetesObject[] };
      for (const { metadata } of page.items) names.add(metadata.name);
      rest = page.metadata.continue ?? '';
    } while (rest !== '');
    expect(names.size).toBe(OBJECTS);
    console.log(
      `${KIND}: ${informers.reduce((sum, { lists }) => sum + lists - 1, 0)} watchers had to list again`,
    );
    for (const informer of informers) informer.stop();
    await plane.call('DELETE', `${ORDERS}/order-0`);
    await Promise.all(following);
  });

  it('runs deployments: controllers make the pods, the scheduler places them, while the leader dies', async () => {
    await plane.startBeside('kube-controller-manager');
    await plane.startBeside('kube-scheduler');
    await create('/api/v1/nodes', { metadata: { name: 'host' } });
    const capacity = { cpu: '8', memory: '16Gi', pods: '200' };
    const conditions = [{ type: 'Ready', status: 'True', reason: 'KubeletReady', message: '' }];
    const ready = { status: { capacity, allocatable: capacity, conditions } };
    await eventually(async () =>
      expect((await plane.call('PATCH', '/api/v1/nodes/host/status', ready)).status).toBe(200),
    );

    const labels = { app: 'web' };
    const deployments = '/apis/apps/v1/namespaces/default/deployments';
    await create(deployments, {
      metadata: { name: 'web' },
      spec: {
        replicas: 20,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          // No kubelet reports for the node, so it is marked unreachable after a while.
          spec: { containers: [{ name: 'web', image: 'web' }], tolerations: [{ operator: 'Exists' }] },
        },
      },
    });
    const placed = async () => {
      const { json } = await plane.call('GET', '/api/v1/namespaces/default/pods?labelSelector=app%3Dweb');
      return (json as { items: KubernetesObject[] }).items.filter(({ spec }) => spec?.nodeName === 'host')
        .length;
    };
    await eventually(async () => expect(await placed()).toBe(20));
    await loseLeader();
    const scaled = await plane.call('PATCH', `${deployments}/web`, { spec: { replicas: 50 } });
    expect(scaled.status).toBe(200);
    await eventually(async () => expect(await placed()).toBe(50));
  });
});
