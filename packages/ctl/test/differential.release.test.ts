/** quoratectl and etcdctl, the same command lines on servers with the same history. */
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { authCases } from './auth-cases.ts';
import { cases } from './cases.ts';
import { etcdctl, normaliser, ours } from './harness.ts';

const installed = findEtcd() !== null && findEtcd('etcdctl') !== null;
if (!installed)
  console.warn('there is no Go to build etcd and etcdctl with: quoratectl is not compared with them');

const suites = [
  { name: 'without authentication', cases, start: startEtcd },
  { name: 'with authentication', cases: authCases, start: startEtcd },
  { name: 'with authentication on our server', cases: authCases, start: startQuorate },
];
const options = { flags: ['--bcrypt-cost=4'] };

describe.skipIf(!installed).each(suites)('quoratectl does what etcdctl does, $name', ({ cases, start }) => {
  let theirServer: ServerProcess;
  let ourServer: ServerProcess;
  let theirText: (text: string) => string;
  let ourText: (text: string) => string;

  beforeAll(async () => {
    [theirServer, ourServer] = await Promise.all([startEtcd(options), start(options)]);
    [theirText, ourText] = await Promise.all([normaliser(theirServer), normaliser(ourServer)]);
  });
  afterAll(async () => {
    await theirServer?.stop();
    await ourServer?.stop();
  });

  for (const [i, one] of cases.entries()) {
    const words = one.args.map((arg) => (arg === '' ? "''" : arg)).join(' ');
    test(`${i} ${words} ${one.stdin === undefined ? '' : JSON.stringify(one.stdin)}`, async () => {
      const at = (server: ServerProcess) => ({
        ...one,
        env: { ...one.env, ETCDCTL_ENDPOINTS: server.endpoint },
      });
      const [theirs, mine] = await Promise.all([etcdctl(at(theirServer)), ours(at(ourServer))]);
      const { differs } = one;
      const expected = {
        code: differs?.code ?? theirs.code,
        stdout: differs?.stdout ?? theirText(theirs.stdout),
        stderr: differs?.stderr ?? theirText(theirs.stderr),
      };
      const actual = { code: mine.code, stdout: ourText(mine.stdout), stderr: ourText(mine.stderr) };
      if (differs?.text === 'differs') expect(actual.code).toBe(expected.code);
      else expect(actual).toEqual(expected);
      // Fail on a listed difference that no longer exists.
      if (differs && differs.text === undefined)
        expect({
          code: theirs.code,
          stdout: theirText(theirs.stdout),
          stderr: theirText(theirs.stderr),
        }).not.toEqual(actual);
    });
  }
});
