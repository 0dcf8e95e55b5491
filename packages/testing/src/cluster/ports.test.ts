import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { stablePorts } from './ports.ts';

test('two processes never get the same port, although neither listens yet', async () => {
  const ours = await stablePorts(300);
  const script = `
    import { stablePorts } from '${new URL('./ports.ts', import.meta.url)}';
    console.log(JSON.stringify(await stablePorts(300)));`;
  const output = execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  expect(new Set([...ours, ...JSON.parse(output)]).size).toBe(600);
});
