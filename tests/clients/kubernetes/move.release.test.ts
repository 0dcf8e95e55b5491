/** A real API server goes on writing and watching while its data moves from etcd to three members of ours. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findEtcd } from '@quorate/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LiveMove } from '../../support/live-move.ts';
import { eventually } from '../support/program.ts';
import { ControlPlane, hasKubernetes, type KubernetesObject } from './control-plane.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const WRITERS = 4;

describe.skipIf(!hasKubernetes || findEtcd() === null)('the API server of Kubernetes in a live move', () => {
  it('keeps every write, and its watch goes on without a gap', async () => {
    await using move = await LiveMove.start(3);
    const urls = move.endpoints.map((endpoint) => `http://${endpoint}`);
    const plane = await ControlPlane.start(join(move.etcd.folder, 'plane'), urls);
    onTestFinished(() => plane.stop());
    const versionOf = (json: unknown) => (json as KubernetesObject).metadata.resourceVersion;
    const create = (name: string) => plane.call('POST', MAPS, { metadata: { name } });
    await eventually(async () => expect([201, 409]).toContain((await create('first')).status));

    // It is not resumed, so it also shows that the API server did not have to list anew.
    const watched: string[] = [];
    const from = versionOf((await plane.call('GET', MAPS)).json);
    void (async () => {
      for await (const line of plane.lines(`${MAPS}?watch=true&resourceVersion=${from}`)) {
        const { type, object } = JSON.parse(line);
        watched.push(type === 'ADDED' ? `${object.metadata.name}@${versionOf(object)}` : line);
      }
    })().catch(() => {});

    const acknowledged: string[] = [];
    let count = 0;
    let isWriting = true;
    const write = async () => {
      while (isWriting) {
        const name = `map-${count++}`;
        const { status, json } = await create(name);
        if (status === 201) acknowledged.push(`${name}@${versionOf(json)}`);
        await sleep(100);
      }
    };
    const writers = Promise.allSettled(Array.from({ length: WRITERS }, write));
    const progress = async () => {
      const before = acknowledged.length;
      await eventually(() => expect(acknowledged.length).toBeGreaterThan(before + 40));
    };
    try {
      await move.restore();
      const follow = await move.follow();
      await progress();
      console.info(await move.finish());
      expect(await follow.ended).toBe(0);
      await progress();
    } finally {
      isWriting = false;
      await writers;
    }

    const { items } = (await plane.call('GET', MAPS)).json as { items: KubernetesObject[] };
    const stored = items
      .filter(({ metadata }) => metadata.name.startsWith('map-'))
      .sort((a, b) => Number(versionOf(a)) - Number(versionOf(b)))
      .map((item) => `${item.metadata.name}@${versionOf(item)}`);
    expect(acknowledged.filter((each) => !stored.includes(each))).toEqual([]);
    await eventually(() => expect(watched).toEqual(stored));
  }, 900_000);
});
