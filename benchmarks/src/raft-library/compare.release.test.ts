import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { compareRaftLibraries } from './compare.ts';

it('our side of the raft library case commits', async () => {
  const course = { repeats: 1, seconds: 1, warmupSec: 0.2, dataDirectory: tmpdir(), hasRival: false };
  expect(await compareRaftLibraries(course)).toMatch(/\| @quorate\/raft-node \| [1-9][\d,]* \|/);
});
