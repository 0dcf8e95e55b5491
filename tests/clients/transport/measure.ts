/**
 * Measures what common clients send at full load, for the figures in README.md.
 *
 *     node --conditions=@quorate/source tests/clients/transport/measure.ts NAME -- COMMAND...
 *
 * runs a client's load program (`load/`) through a recorder, against a server of its own. COMMAND gets the
 * endpoint and four counts: watch streams on the same keys, writes of such a key by 32 callers, reads of 1
 * MB, and calls that are begun and cancelled at once. Every call carries a token of 1,000 bytes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from '@quorate/client';
import { startQuorate } from '@quorate/testing';
import { recordFrames } from '../../support/frame-recorder.ts';

const [name, , ...command] = process.argv.slice(2);
const COUNTS = (process.env.COUNTS ?? '50 2000 50 5000').split(' ');

const server = await startQuorate({ readyTimeoutMs: 100_000 });
{
  await using client = connect(server.endpoint);
  await client.kv.put('l', 'x'.repeat(1_000_000));
}
const recorder = await recordFrames(server.endpoint);
const startedMs = performance.now();
const child = spawn(command[0]!, [...command.slice(1), recorder.endpoint, ...COUNTS], { stdio: 'inherit' });
const [code] = await once(child, 'exit');
const seconds = Math.round((performance.now() - startedMs) / 100) / 10;
console.log(JSON.stringify({ name, code, seconds, ...recorder.recorded }));
recorder.close();
await server.stop();
process.exit();
