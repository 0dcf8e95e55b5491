import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

test.runIf(process.platform === 'linux')('a pipe that Node has opened becomes blocking again', () => {
  const script = `import { constants, readFileSync } from 'node:fs';
    import { makeBlocking } from '${new URL('./blocking.ts', import.meta.url)}';
    const flags = () => Number.parseInt(/flags:\\s*(\\d+)/.exec(readFileSync('/proc/self/fdinfo/1', 'utf8'))[1], 8);
    const { stdout } = process;
    const before = flags();
    makeBlocking(stdout);
    console.log([before, flags()].map((each) => (each & constants.O_NONBLOCK) === 0).join());`;
  expect(`${execFileSync(process.execPath, ['--input-type=module', '--eval', script])}`).toBe('false,true\n');
});
