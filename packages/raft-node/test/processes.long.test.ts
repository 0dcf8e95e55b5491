import { test } from 'vitest';
import { checkProcesses } from './support/process-faults.ts';
import { seeds } from './support/seeds.ts';

test.each(seeds('processes', 1))(
  'is linearizable across a crash, a slow machine and a recovery: %s',
  (seed) => checkProcesses(seed, ['killAll', 'slowMachine', 'loseMajority']),
);
