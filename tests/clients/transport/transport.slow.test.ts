/** The traffic of a busy etcd Go client must never make the server close its connection. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { defaultLimits } from '@quorate/grpc-server';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { recordFrames } from '../../support/frame-recorder.ts';
import { buildGo } from '../../support/go.ts';

const programs = await buildGo({
  module: 'tests/clients/transport',
  programs: { watches: './watches', load: './load/go' },
});
if (programs === null) console.warn('SKIPPED: there is no Go here: its client does not load the transport');

async function run(program: string, ...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(join(programs!, program), args, { timeout: 100_000 });
  return stdout;
}

describe.skipIf(programs === null)('a busy Go client', () => {
  let server: ServerProcess;
  beforeAll(async () => {
    server = await startQuorate({ readyTimeoutMs: 50_000 });
  });
  afterAll(() => server?.stop());

  it('has watches and a writer on one connection, which lives; every event comes once and in order', async () => {
    expect(await run('watches', server.endpoint, '25', '500')).toBe('1 connections\n');
  });

  it('meets no limit, and sends no tenth of what would', async () => {
    const recorder = await recordFrames(server.endpoint);
    await run('load', recorder.endpoint, '10', '320', '0', '4000');
    recorder.close();
    const { connections, goaways, answers, pings, smallUpdates, settings, resets } = recorder.recorded;
    expect({ connections, goaways }).toEqual({ connections: 1, goaways: [] });
    const { idleFrames, settingsFrames, resets: resetRate } = defaultLimits;
    expect(pings + smallUpdates).toBeLessThan((idleFrames.perSentFrame! * answers) / 10);
    expect(settings).toBeLessThan(settingsFrames.burst / 10);
    expect(resets).toBeLessThan(resetRate.burst / 10);
  });
});
