import { Random } from '@quorate/testing';
import { expect, it, onTestFinished } from 'vitest';
import { compareRandomRequests, Pair } from './differential.ts';
import { hasOldEtcd, SCALE } from './support.ts';

const seed = process.env.QUORATE_SEED ?? '1';
const count = 10_000 * Math.max(1, SCALE);

it.skipIf(!hasOldEtcd)(`${count} random v2 requests get etcd's answers (QUORATE_SEED=${seed})`, async () => {
  const pair = await Pair.start();
  onTestFinished(() => pair.stop());
  const seen = await compareRandomRequests(pair, new Random(seed), count);
  await pair.same('GET keys?recursive=true&sorted=true');
  const actions = ['get', 'set', 'create', 'update', 'compareAndSwap', 'delete', 'compareAndDelete', 'wait'];
  const errors = [100, 101, 102, 104, 105, 107, 108, 201, 202, 203, 209, 211, 212, 401];
  expect([...actions, ...errors].filter((kind) => !seen.has(kind))).toEqual([]);
});
