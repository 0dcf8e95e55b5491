/** Go's client sends and asks for more bytes at once than the member has memory. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { processUsage, startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { buildGo } from '../../support/go.ts';

const LIMIT_BYTES = 512e6;
const folder = await buildGo({ module: 'tests/clients/go', programs: { bursts: './bursts' } });

test.skipIf(folder === null).each([0, 2])(
  'bursts of large puts, gets and lists succeed within --memory-limit, with %i threads',
  async (threads) => {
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
    await promisify(execFile)(`${folder}/bursts`, [server.endpoint]);
    console.log(`peak: ${Math.round(peakBytes / 1e6)} MB`);
    expect(peakBytes).toBeLessThan(LIMIT_BYTES);
  },
);
