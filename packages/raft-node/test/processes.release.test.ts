import { test } from 'vitest';
import { checkProcesses } from './support/process-faults.ts';
import { seeds } from './support/seeds.ts';

test.each(seeds('processes', 4))('is linearizable under every fault: %s', (seed) => checkProcesses(seed));
