/** The gate's one round of the certificates' life. The others are in `certificates.release.test.ts`. */
import { freePorts } from '@quorate/testing';
import { expect, test } from 'vitest';
import { eventually, expectServed, probe, setupProcesses } from '../support/setup-processes.ts';

const { top, quorate, ctl, issued } = setupProcesses();
const ports = await freePorts(5);
const place = (name, at) => [
  '--host=127.0.0.1',
  `--name=${name}`,
  `--client-port=${ports[at]}`,
  `--peer-port=${ports[at + 2]}`,
];

async function run(line) {
  const { code, stdout, stderr } = await ctl('a', `--command-timeout=60s ${line}`);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function issue(folder) {
  await run(`cert issue app --out=${top}/${folder}`);
  for (const port of ports.slice(0, 2)) await expectServed(port, issued(folder));
}

async function expectRefused(folder) {
  for (const port of ports.slice(0, 2))
    await eventually(async () => expect(await probe(port, issued(folder)).isServed).toBe(false));
}

test('every member refuses a revoked certificate, and one of an authority that has been replaced', async () => {
  const first = quorate('a', 'init', ...place('a', 0), '--members=2', `--invite-port=${ports[4]}`);
  const [command] = await first.joinCommands();
  await quorate('b', ...command, ...place('b', 1)).says('joined the cluster as a voter');
  await run('user add app --no-password');
  await issue('leaked');
  await issue('old');

  await run(`cert revoke --file=${top}/leaked/client.crt`);
  await expectRefused('leaked');

  await run('cert rotate-ca --wait=2m');
  await expectServed(ports[1], issued('old'));
  await issue('new');
  await run('cert rotate-ca --finish --yes --wait=2m');
  await expectRefused('old');
  await expectServed(ports[1], issued('new'));
});
