/**
 * The same requests to us and to the real etcd, answer by answer: hand-picked histories.
 *
 * Known differences are data in `differences.ts`; each must explain at least one answer here.
 */
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Case } from './cases/case.ts';
import { kvCases } from './cases/kv.ts';
import { clusterCases, compactionCases, leaseCases, maintenanceCases } from './cases/rest.ts';
import { txnCases } from './cases/txn.ts';
import { explain, KNOWN_DIFFERENCES } from './differences.ts';
import { Endpoint } from './exchange.ts';
import { normalise } from './normalise.ts';
import { whenVersioned } from './versioned.ts';

const installed = findEtcd() !== null;
if (!installed) console.warn('SKIPPED: the real etcd could not be built, so nothing was compared with it');

const cases: readonly Case[] = [
  ...kvCases,
  ...txnCases,
  ...leaseCases,
  ...compactionCases,
  ...maintenanceCases,
  ...clusterCases,
];

describe.skipIf(!installed).each([0, 1])(
  'same requests, same answers as etcd; connection threads: %d',
  (threads) => {
    let processes: ServerProcess[] = [];
    let ours: Endpoint;
    let theirs: Endpoint;
    const explained = new Set<string>();

    beforeAll(async () => {
      processes = await Promise.all(
        [startQuorate({ flags: [`--transport-threads=${threads}`] }), startEtcd()].map(whenVersioned),
      );
      [ours, theirs] = processes.map((server) => new Endpoint(server.name, server.endpoint)) as [
        Endpoint,
        Endpoint,
      ];
    }, 120_000);
    afterAll(async () => {
      ours?.close();
      theirs?.close();
      await Promise.all(processes.map((server) => server.stop()));
    });

    it.each(cases)('$name', async ({ steps }) => {
      let revision = await currentRevision(theirs);
      expect(await currentRevision(ours)).toBe(revision);
      for (const [index, given] of steps.entries()) {
        const step = typeof given === 'function' ? given(revision) : given;
        const answers = await Promise.all([ours.call(step), theirs.call(step)]);
        const our = normalise(step, answers[0], ours.ownIds);
        const their = normalise(step, answers[1], theirs.ownIds);
        const difference = JSON.stringify(our) === JSON.stringify(their) ? null : explain(step, our, their);
        if (difference === null) expect(our, `step ${index}: ${describeStep(step)}`).toEqual(their);
        else explained.add(difference.name);
        revision = await currentRevision(theirs);
      }
    });

    it('every known difference explains something', () => {
      expect([...explained].sort()).toEqual(KNOWN_DIFFERENCES.map((known) => known.name).sort());
    });
  },
);

async function currentRevision(endpoint: Endpoint): Promise<bigint> {
  const answer = await endpoint.call({
    call: 'KV/Range',
    request: { key: Buffer.from('\0'), countOnly: true },
  });
  if (!answer.ok) throw new Error(`${endpoint.name}: ${answer.message}`);
  return (answer.response.header as { revision: bigint }).revision;
}

function describeStep(step: { call: string; request: unknown }): string {
  const text = JSON.stringify(step.request, (_, value) =>
    typeof value === 'bigint'
      ? `${value}n`
      : value?.type === 'Buffer'
        ? Buffer.from(value.data).toString('latin1')
        : value,
  );
  return `${step.call} ${text.slice(0, 300)}`;
}
