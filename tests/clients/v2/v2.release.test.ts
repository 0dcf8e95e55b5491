/** Client libraries of the v2 API. Debian's etcdctl is in `tests/v2/ctl.release.test.ts`. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startQuorate } from '@quorate/testing';
import { expect, it, onTestFinished } from 'vitest';
import { hasTools, type Language, nodeIn } from '../support/toolchains.ts';

/** Debian's package is installed for Debian's Python. */
const PYTHON = '/usr/bin/python3';
const pythonEtcd: Language = {
  name: 'v2/python-etcd',
  tools: [
    {
      command: [PYTHON, '-c', 'import importlib.metadata as m; print(m.version("python-etcd"))'],
      atLeast: '0.4',
    },
  ],
  prepare: async () => ({ program: PYTHON, args: [new URL('python-etcd.py', import.meta.url).pathname] }),
};

for (const client of [pythonEtcd, nodeIn('v2/node-etcd')]) {
  it.skipIf(!hasTools(client))(`${client.name} works`, async () => {
    const { program, args } = await client.prepare();
    const server = await startQuorate({ flags: ['--enable-v2'] });
    onTestFinished(() => server.stop());
    const { stdout } = await promisify(execFile)(program, [...args, server.endpoint], { timeout: 120_000 });
    expect(stdout).toBe('ok\n');
  });
}
