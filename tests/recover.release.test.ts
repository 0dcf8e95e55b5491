/** `quorate recover`, beyond the runbook that `guides.long.test.ts` runs. */
import { appendFileSync, existsSync, globSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { expect, test } from 'vitest';
import { clientAt, eventually, expectServed, setupProcesses } from './support/setup-processes.ts';

const { top, quorate, ctl, issued } = setupProcesses();
const [client, peer] = await freePorts(2);
const PLACE = ['--host=127.0.0.1', `--client-port=${client}`, `--peer-port=${peer}`, '--members=1'];
const [backup, keyFile] = [join(top, 'backup'), join(top, 'backup.key')];
const recover = (name, from = backup, key = keyFile) =>
  quorate(name, 'recover', from, `--key-file=${key}`, ...PLACE);
const run = async (name, line) => {
  const result = await ctl(name, line);
  expect(result, result.stderr).toMatchObject({ code: 0 });
  return result.stdout;
};

test('the new cluster has the settings and the rotated authorities, and keeps out whom the old one did', async () => {
  const founder = quorate('old', 'init', ...PLACE, `--backup-to=${backup}`);
  await founder.says('authentication is on');
  await founder.kill();
  renameSync(join(top, 'old/backup.key'), keyFile);
  appendFileSync(join(top, 'old/quorate.yaml'), `max-txn-ops: 7\naudit-log-file: ${top}/old/audit\n`);
  const old = quorate('old', 'init', ...PLACE);
  await old.says('ready to serve');
  await eventually(() => run('old', 'cert rotate-ca'));
  for (const user of ['app', 'thief']) {
    await run('old', `user add ${user} --no-password`);
    await run('old', `user grant-role ${user} root`);
    await run('old', `cert issue ${user} --out ${join(top, user)}`);
  }
  await run('old', 'cert revoke thief');
  await run('old', 'settings set quota-backend-bytes 3GiB');
  const { header } = await clientAt(client, issued('app')).kv.put('key', 'value');
  await eventually(async () =>
    expect(await run('old', `backup list ${backup}`)).toContain(`, ${header.revision}, `),
  );
  await old.kill();
  for (const file of globSync(`${backup}/*/*`))
    expect(readFileSync(file, 'latin1')).not.toContain('PRIVATE KEY');
  expect(await recover('old').ended).toMatchObject({
    code: 1,
    output: expect.stringContaining('holds a member already'),
  });
  rmSync(join(top, 'old'), { recursive: true });

  await run('new', `backup keygen ${top}/other.key`);
  expect(await recover('new', backup, `${top}/other.key`).ended).toMatchObject({
    code: 1,
    output: expect.stringMatching(/^Error: no key of --key-file opens/),
  });
  const recovered = recover('new');
  await recovered.says('authentication is on');
  await recovered.kill();
  const again = recover('new');
  await again.says('ready to serve');
  const app = clientAt(client, issued('app'));
  expect(Buffer.from((await app.kv.get('key')).value).toString()).toBe('value');
  expect(await app.settings.list()).toContainEqual(
    expect.objectContaining({ value: '3GiB', source: 'cluster' }),
  );
  await expectServed(client, issued('thief'), false);
  expect(readFileSync(join(top, 'new/quorate.yaml'), 'utf8')).toContain('max-txn-ops: 7');
  expect(existsSync(join(top, 'new/audit'))).toBe(true);
  await again.kill();
});

test('a backup that is not encrypted gets no keys, and a recovery from it says what to do', async () => {
  const plain = join(top, 'plain-backup');
  const founder = quorate('plain', 'init', ...PLACE);
  await founder.says('authentication is on');
  await founder.kill();
  appendFileSync(join(top, 'plain/quorate.yaml'), `backup-to: ${plain}\n`);
  const member = quorate('plain', 'init', ...PLACE);
  await member.says('backed up a snapshot');
  await member.kill();
  for (const file of globSync(`${plain}/*/*`))
    expect(readFileSync(file, 'latin1')).not.toContain('PRIVATE KEY');
  await run('plain', `backup keygen ${top}/unused.key`);
  expect(await recover('none', plain, `${top}/unused.key`).ended).toMatchObject({
    code: 1,
    output: expect.stringMatching(/holds no authorities.*backup restore/),
  });
  expect(existsSync(join(top, 'none/data'))).toBe(false);
});
