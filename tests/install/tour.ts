/**
 * A new user's first minutes, in the project of the current folder: `quorate dev`, `ctl` and the SDK.
 *
 * It runs on every system with nothing but Node, as `node tour.ts NAME`, where NAME is the SDK's import path.
 */
import assert from 'node:assert/strict';
import { exec, execFile, spawn, spawnSync } from 'node:child_process';
import { on } from 'node:events';
import { promisify } from 'node:util';

const IS_WINDOWS = process.platform === 'win32';
const WAIT_MS = 300_000;

/** With `--no`, npx runs only what the project has installed. On Windows, only a shell can start it. */
const npx = (line: string): string => `npx --no -- ${line}`;

using started = new DisposableStack();

/** Starts a command that keeps running, and waits until it has printed something that matches. */
async function start(line: string, expected: RegExp): Promise<RegExpExecArray> {
  const child = spawn(npx(line), {
    shell: true,
    detached: !IS_WINDOWS,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  started.defer(() => {
    if (child.exitCode !== null) return;
    // The shell and npx stand between this process and the program, so the whole tree is ended.
    if (IS_WINDOWS) spawnSync('taskkill', ['/pid', `${child.pid}`, '/t', '/f']);
    else process.kill(-(child.pid as number));
  });
  let output = '';
  for await (const [chunk] of on(child.stdout, 'data', {
    close: ['end'],
    signal: AbortSignal.timeout(WAIT_MS),
  })) {
    output += chunk;
    const match = expected.exec(output);
    if (match !== null) return match;
  }
  assert.fail(`${line} ended after it had printed: ${output}`);
}

const [, endpoint] = await start('quorate dev --listen-client-urls http://127.0.0.1:0', /endpoint +(\S+)\n/);
const ctl = `ctl --endpoints=${endpoint} --dial-timeout=60s --command-timeout=60s`;
const answer = async (line: string): Promise<string> =>
  (await promisify(exec)(npx(`${ctl} ${line}`), { timeout: WAIT_MS })).stdout;
assert.equal(await answer('put greeting hello'), 'OK\n');
assert.equal(await answer('get greeting'), 'greeting\nhello\n');

const program = `import { connect } from '${process.argv[2]}';
    await using client = connect('${endpoint}');
    await client.kv.put('greeting', (await client.kv.get('greeting')).text + ' again');`;
await Promise.all([
  start(`${ctl} watch greeting --rev=1`, /^PUT\ngreeting\nhello\nPUT\ngreeting\nhello again\n$/),
  promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], { timeout: WAIT_MS }),
]);
console.log('The server, the command line and the SDK work.');
