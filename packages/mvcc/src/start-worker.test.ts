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
});
