/** A simulation has its own clock, so it can leave the processor to tests that run on the real one. */
import { constants, setPriority } from 'node:os';
import { beforeAll } from 'vitest';

beforeAll(() => setPriority(constants.priority.PRIORITY_LOW));
