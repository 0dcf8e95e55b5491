/**
 * The same random requests to us and to the real etcd: 20,000 in every run, from a printed seed.
 *
 * `QUORATE_SEED=...` replays one; `QUORATE_TEST_SCALE` multiplies the number.
 */
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { describe, expect, it } from 'vitest';
import { explain } from './differences.ts';
import { Endpoint, type Step } from './exchange.ts';
import { Generator } from './generator.ts';
import { normalise, type Plain } from './normalise.ts';
import { restoredAt } from './restored.ts';
import { whenVersioned } from './versioned.ts';

const installed = findEtcd() !== null;
if (!installed) console.warn('SKIPPED: the real etcd could not be built, so nothing was compared with it');

const HISTORIES = Math.ceil(10 * Number(process.env.QUORATE_TEST_SCALE ?? 1));
const REQUESTS = 2_000;
const seed = process.env.QUORATE_SEED ?? '1';

describe.skipIf(!installed)(`random requests, same answers as etcd (QUORATE_SEED=${seed})`, () => {
  it.each(Array.from({ length: HISTORIES }, (_, number) => number))(
    'history %i',
    { timeout: 300_000 },
    async (number) => {
      const generator = new Generator(`${seed}/${number}`);
      const kinds = { accepted: 0, refused: 0, writes: 0, explained: 0 };
      await compare(number, generator, kinds);
      // A run in which nearly everything is refused, or nothing is, compares too little.
      expect(kinds.accepted).toBeGreaterThan(REQUESTS * 0.4);
      expect(kinds.refused).toBeGreaterThan(REQUESTS * 0.05);
      expect(kinds.writes).toBeGreaterThan(REQUESTS * 0.2);
    },
  );

  it.each([31, 32])('a history whose revision passes 2^%i', { timeout: 300_000 }, async (bits) => {
    const kinds = { accepted: 0, refused: 0, writes: 0, explained: 0 };
    const below = Math.ceil(REQUESTS * 0.1);
    await compare(bits, new Generator(`${seed}/${bits}`), kinds, BigInt(2 ** bits - below));
    expect(kinds.writes).toBeGreaterThan(below);
  });
});

type Kinds = { accepted: number; refused: number; writes: number; explained: number };

/** Runs a history on fresh servers, which are at revision `first`. */
async function compare(history: number, generator: Generator, kinds: Kinds, first = 1n): Promise<void> {
  const folders = first > 1n ? (await restoredAt(first)).map((dataDirectory) => ({ dataDirectory })) : [];
  const processes: ServerProcess[] = await Promise.all(
    [startQuorate, startEtcd].map((start, at) =>
      whenVersioned(start({ flags: ['--unsafe-no-fsync'], ...folders[at] })),
    ),
  );
  const [ours, theirs] = processes.map((server) => new Endpoint(server.name, server.endpoint)) as [
    Endpoint,
    Endpoint,
  ];
  try {
    let revision = first;
    let compacted = first > 1n ? first : -1n;
    for (let i = 0; i < REQUESTS; i++) {
      const step = generator.next(revision, compacted);
      // etcd's hash covers the empty key that etcdutl adds with a bump (see tests/findings/).
      if (first > 1n && step.call === 'Maintenance/HashKV') continue;
      let answers = await Promise.all([ours.call(step), theirs.call(step)]);
      const plain = (): [Plain, Plain] => [
        normalise(step, answers[0], ours.ownIds),
        normalise(step, answers[1], theirs.ownIds),
      ];
      let [our, their] = plain();
      const differs = () => JSON.stringify(our) !== JSON.stringify(their);
      // Where no key is alive at the hashed revision, etcd's hash covers what its compaction has not removed
      // yet: ask again once it has.
      for (let again = 0; again < 10 && step.call === 'Maintenance/HashKV' && differs(); again++) {
        if (explain(step, our, their) !== null) break;
        await new Promise((resolve) => setTimeout(resolve, 100));
        answers = await Promise.all([ours.call(step), theirs.call(step)]);
        [our, their] = plain();
      }
      if (differs()) {
        if (explain(step, our, their) === null) report(history, i, step, our, their, processes);
        kinds.explained++;
      }
      const reference = answers[1];
      kinds[reference.ok ? 'accepted' : 'refused']++;
      if (!reference.ok) continue;
      const after = (reference.response.header as { revision: bigint } | undefined)?.revision ?? 0n;
      if (after > revision) {
        kinds.writes++;
        revision = after;
      }
      if (step.call === 'KV/Compact') compacted = BigInt(step.request.revision as bigint);
    }
  } finally {
    ours.close();
    theirs.close();
    await Promise.all(processes.map((server) => server.stop()));
  }
}

function report(
  history: number,
  index: number,
  step: Step,
  our: Plain,
  their: Plain,
  processes: readonly ServerProcess[],
): void {
  // UNAVAILABLE suggests that the server has exited, so show its last output.
  for (const [at, { code }] of [our, their].map((answer) => answer as { code?: Plain }).entries()) {
    if (code === 14) throw new Error(`${step.call}: ${processes[at]?.output().slice(-3000)}`);
  }

  const request = JSON.stringify(
    step.request,
    (_, value) =>
      typeof value === 'bigint'
        ? `${value}n`
        : value?.type === 'Buffer'
          ? Buffer.from(value.data).toString('latin1')
          : value,
    1,
  );
  expect(our, `seed ${seed}, history ${history}, request ${index}: ${step.call} ${request}`).toEqual(their);
}
