/**
 * Configuration sources and their precedence, on the built program and on the real etcd: flags, environment
 * variables, and a YAML or JSON file.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { endAll, programs, start } from './support/built.ts';

let folder: string;
let client: string;
/** The settings that every start needs, by flag name. */
let basis: Record<string, string>;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-configuration-'));
  const [clientPort, peerPort] = (await freePorts(2)) as [number, number];
  client = `http://127.0.0.1:${clientPort}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  basis = {
    'data-dir': join(folder, 'data'),
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
  };
});
afterEach(async () => {
  await endAll();
  rmSync(folder, { recursive: true, force: true });
});

const flags = (settings: Record<string, string>) =>
  Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
const variables = (settings: Record<string, string>) =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      `ETCD_${name.toUpperCase().replaceAll('-', '_')}`,
      value,
    ]),
  );
function file(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}
const yaml = (settings: Record<string, string>) =>
  Object.entries(settings)
    .map(([name, value]) => `${name}: ${value}\n`)
    .join('');

/** The name and quota that the running server reports. */
async function settled(): Promise<{ name: unknown; quota: unknown }> {
  const ask = async (path: string): Promise<Record<string, unknown>> => {
    const answer = await fetch(`${client}/v3/${path}`, { method: 'POST', body: '{}' });
    return (await answer.json()) as Record<string, unknown>;
  };
  return vi.waitFor(
    async () => {
      const { members } = (await ask('cluster/member/list')) as { members: { name?: string }[] };
      if (members[0]?.name === undefined) throw new Error('not published yet');
      return { name: members[0].name, quota: (await ask('maintenance/status')).dbSizeQuota };
    },
    { timeout: 60_000, interval: 100 },
  );
}

describe.each(programs)('%s', (_name, command) => {
  const it = test.skipIf(command === null);
  const begin = (args: readonly string[], env: Record<string, string> = {}) =>
    start(command!, args, { env, cwd: folder });
  const own = { name: 'm1', 'quota-backend-bytes': '33554432' };
  const expected = { name: 'm1', quota: '33554432' };

  it('flags and variables complete each other', async () => {
    begin(flags({ ...basis, name: 'm1' }), variables({ 'quota-backend-bytes': '33554432' }));
    expect(await settled()).toEqual(expected);
  });

  it('a YAML file replaces all flags and variables, those that would contradict each other too', async () => {
    const path = file('f.yaml', yaml({ ...basis, ...own }));
    begin([`--config-file=${path}`, '--name=m2'], variables({ name: 'm3', 'quota-backend-bytes': '1' }));
    expect(await settled()).toEqual(expected);
  });

  it('a file that a variable names, in JSON, and with what the file does not say at its default', async () => {
    const path = file('f.json', JSON.stringify({ ...basis, name: 'm1' }));
    begin(['--quota-backend-bytes=1'], { ETCD_CONFIG_FILE: path });
    expect(await settled()).toEqual({ name: 'm1', quota: `${2 * 1024 ** 3}` });
  });

  it('the file of the flag goes before that of the variable', async () => {
    const path = file('f.yaml', yaml({ ...basis, ...own }));
    begin([`--config-file=${path}`], { ETCD_CONFIG_FILE: join(folder, 'missing.yaml') });
    expect(await settled()).toEqual(expected);
  });

  it('ends with status 1 for a flag that is a variable as well, and for files that are missing or wrong', async () => {
    const wrong = [
      begin(flags({ ...basis, name: 'm1' }), variables({ name: 'm1' })),
      begin([`--config-file=${join(folder, 'missing.yaml')}`]),
      begin([], { ETCD_CONFIG_FILE: file('list.yaml', '- a\n- b\n') }),
      begin([`--config-file=${file('broken.yaml', 'name: [m1\n')}`]),
      begin([`--config-file=${file('word.yaml', 'max-txn-ops: many\n')}`]),
    ];
    expect(await Promise.all(wrong.map(({ ended }) => ended))).toEqual([1, 1, 1, 1, 1]);
  });
});
