import { expect, test } from 'vitest';
import { lostDataError } from '../src/cluster/formation.ts';
import { remedyFor } from '../src/failures/remedy.ts';
import { StateDivergedError } from '../src/integrity/state-monitor.ts';

test.each([
  ['lost data', lostDataError(1n).message],
  ['a diverged state', new StateDivergedError(1).message],
  ['a damaged store', remedyFor(Object.assign(new Error(), { code: 'CORRUPTED' })).hint],
])('the advice on %s suits a cluster from quorate init too', (_, advice) => {
  expect(advice).toMatch(/quorate init.*member remove.*quorate invite.*otherwise.*member replace/);
});
