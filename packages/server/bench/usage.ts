/**
 * The CPU time of `ctl du` on a member, and what a stamp adds to a put's way through the log and the store.
 *
 *     node --conditions=@quorate/source packages/server/bench/usage.ts [KEYS]
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { openStore, type Store, StoreBusyError } from '@quorate/mvcc';
import { decodeEntry, encodeEntry } from '../src/apply/entry-codec.ts';
import { NO_STAMP, Stamps } from '../src/apply/stamp.ts';
import { SLASH } from '../src/member/key-folders.ts';
import { SpaceFold } from '../src/member/space.ts';

const KEYS = Number(process.argv[2] ?? 1_000_000);
/** A prime, which scatters the keys over the log. */
const STRIDE = 7_919;
const BATCH = 20_000;
const FLAGS = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
const VALUE = new Uint8Array(256).fill(0x61);
const CLOCK = { monotonicMs: () => performance.now(), afterPoll: (run: () => void) => setImmediate(run) };
const stamps = new Stamps();

const keyOf = (n: number): Buffer =>
  Buffer.from(`/apps/tenant-${100 + Math.floor((100 * n) / KEYS)}/item-${1e7 + n}`);
const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1]!;

async function cpuUs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

async function putBatch(store: Store, first: number, stride: number, isStamped: boolean): Promise<void> {
  for (let n = first; n < first + BATCH; await turn()) {
    try {
      for (const end = Math.min(first + BATCH, n + 64); n < end; n++) {
        const put = { kind: 'put', key: keyOf((n * stride) % KEYS), value: VALUE, ...FLAGS } as const;
        const stamp = isStamped ? stamps.of(put, Date.now(), '', '10.20.30.40:50000') : NO_STAMP;
        const entry = decodeEntry(encodeEntry(1, n, put, null, stamp));
        const transaction = store.begin(store.appliedIndex + 1, 1);
        transaction.annotation = entry.stamp;
        transaction.put(put.key, put.value, 0n);
        transaction.commit();
      }
    } catch (error) {
      if (!(error instanceof StoreBusyError)) throw error;
    }
  }
  await promisify(store.flush.bind(store))();
}

for (const [name, stride] of Object.entries({ 'in order': 1, scattered: STRIDE })) {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  const store = openStore({ storage: { directory }, ...CLOCK });
  const putUs: number[][] = [[], []];
  for (let first = 0; first < KEYS; first += BATCH) {
    const kind = (first / BATCH) % 2;
    putUs[kind]!.push((await cpuUs(() => putBatch(store, first, stride, kind === 1))) / BATCH);
  }
  const [plain, stamped] = putUs.map((values) => median(values).toFixed(2));
  const range = { key: Buffer.from('/apps/'), end: Buffer.from('/apps0') };
  const begin = (): SpaceFold =>
    new SpaceFold({ prefixLength: range.key.length, separator: SLASH, limit: 20 });
  const duMs: number[] = [];
  while (duMs.length < 5)
    duMs.push((await cpuUs(() => new Promise((done) => store.foldHistory(range, begin, done)))) / 1_000);
  console.log(
    `written ${name}: du ${Math.round(median(duMs))} ms; a put ${plain} us, with a stamp ${stamped} us`,
  );
  await store.close();
  rmSync(directory, { recursive: true });
}
