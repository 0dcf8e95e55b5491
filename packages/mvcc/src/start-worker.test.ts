import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { inheritedOptions } from './start-worker.ts';

test("a thread inherits no preloads, entry options or V8's flags", () => {
  const execArgv = ['--stack-size=900', '-r', 'agent.cjs', '--input-type=module', '-e', 'run()'];
  expect(inheritedOptions('--import "my --conditions.mjs" --max-old-space-size=99', execArgv)).toEqual([]);
});

test('it inherits conditions and permissions, from both sources', () => {
  const kept = ['-C', 'b', '--permission', '--allow-fs-read', '/data'];
  expect(inheritedOptions('--conditions=a', ['--import', 'agent.mjs', ...kept])).toEqual([
    '--conditions=a',
    ...kept,
  ]);
});

test("it inherits the preloads of Yarn's Plug'n'Play", () => {
  const script = 'C:\\my app\\.pnp.cjs';
  const loader = 'file:///C:/my%20app/.pnp.loader.mjs';
  expect(inheritedOptions(`--require ${JSON.stringify(script)} --experimental-loader ${loader}`, [])).toEqual(
    ['--require', script, '--experimental-loader', loader],
  );
  expect(inheritedOptions('', ['-r', './.pnp.cjs'])).toEqual(['-r', './.pnp.cjs']);
});

test('a thread starts after the working folder has been deleted', () => {
  const program = `
    import { rmdirSync } from 'node:fs';
    const file = new URL(process.argv[1]);
    const { startWorker } = await import(file);
    rmdirSync(process.cwd());
    startWorker(file, {}).on('exit', (code) => console.log('exit ' + code));`;
  const args = ['--input-type=module', '-e', program, new URL('./start-worker.ts', import.meta.url).href];
  const cwd = mkdtempSync(join(tmpdir(), 'quorate-deleted-'));
  expect(execFileSync(process.execPath, args, { cwd, encoding: 'utf8' })).toBe('exit 0\n');
});
