/** Go's client sends and asks for more bytes at once than the member has memory. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { processUsage, startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { buildGo } from '../../support/go.ts';

const LIMIT_BYTES = 512e6;
const folder = await buildGo({
  module: 'tests/clients/go',
  programs: { bursts: './bursts', laggards: './laggards' },
});

test.skipIf(folder === null).each([
  ['bursts of large puts, gets and lists', 0, 'bursts'],
  ['bursts of large puts, gets and lists', 2, 'bursts'],
  ['slow watches that catch up', 0, 'laggards'],
])('%s succeed within --memory-limit, with %i threads', async (_, threads, program) => {
  const server = await startQuorate({
    flags: [`--memory-limit=${LIMIT_BYTES}`, `--transport-threads=${threads}`],
  });
  let peakBytes = 0;
  const sampling = setInterval(() => {
    peakBytes = Math.max(peakBytes, processUsage(server.pid).anonymousBytes);
  }, 20);
  onTestFinished(async () => {
    clearInterval(sampling);
    await server.stop();
  });
  await promisify(execFile)(`${folder}/${program}`, [server.endpoint]);
  console.log(`peak: ${Math.round(peakBytes / 1e6)} MB`);
  expect(peakBytes).toBeLessThan(LIMIT_BYTES);
});
