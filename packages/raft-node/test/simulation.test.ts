import { test } from 'vitest';
import { seeds } from './support/seeds.ts';
import { simulate } from './support/simulation.ts';

test.each(seeds('quick', 3))('is linearizable under simulated faults and changes of members: %s', simulate);
