/** `quorate recover`, beyond the runbook that `guides.long.test.ts` runs. */
import { appendFileSync, existsSync, globSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readBackupSetup } from '@quorate/offline';
import { freePorts } from '@quorate/testing';
import { expect, test } from 'vitest';
import { clientAt, eventually, expectServed, setupProcesses } from '../support/setup-processes.ts';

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

test('going back in time brings back no revoked certificate, retired authority or replaced key', async () => {
  const from = join(top, 'past-backup');
  const [oldKey, newKey] = [join(top, 'past.key'), join(top, 'past-2.key')];
  const backedUp = async (name) => {
    const revision = /"Revision" : (\d+)/.exec(await run(name, 'put marker x -w fields'))[1];
    await eventually(async () => expect(await run(name, `backup list ${from}`)).toContain(`, ${revision}, `));
    return revision;
  };
  const first = quorate('past', 'init', ...PLACE, `--backup-to=${from}`);
  await first.says('authentication is on');
  renameSync(join(top, 'past/backup.key'), oldKey);
  await eventually(() => run('past', `cert issue root --out ${top}/leaked`));
  for (const line of ['user add ann:old', 'user add bob:old', 'put key value']) await run('past', line);
  const before = await backedUp('past');
  for (const line of ['del key', 'user delete ann', 'user delete bob', 'user add bob:new'])
    await run('past', line);

  const asLeaked = clientAt(client, issued('leaked'));
  await expect(asLeaked.settings.set('backup-encrypt-to', 'age1 00')).rejects.toThrow("member's machine");
  expect((await ctl('past', `backup rotate-key ${oldKey}`)).stderr).toContain('name a new file');
  for (let round = 0; round < 2; round++) await run('past', `backup rotate-key ${newKey}`);
  await run('past', `cert revoke --file ${top}/leaked/client.crt`);
  asLeaked.close();
  await run('past', 'cert rotate-ca');
  for (let round = 0; round < 2; round++) await run('past', `cert issue root --out ${top}/today`);
  await run('past', `cert issue root --out ${top}/later-leaked`);
  await eventually(() => run('past', 'cert rotate-ca --finish'));
  await backedUp('past');
  const authorities = (name) => readFileSync(join(top, name, 'pki/client-ca.crt'), 'utf8');
  const setupBy = (key) => readBackupSetup({ location: from, stream: '', keyFiles: [key], environment: {} });
  await eventually(async () =>
    expect((await setupBy(newKey)).authorities['client-ca'].cert).toBe(authorities('past')),
  );
  await expect(setupBy(oldKey)).rejects.toThrow('no key of --key-file opens');
  await eventually(() =>
    run('past', `backup restore ${from} --key-file ${newKey} --data-dir ${top}/by-new-key`),
  );
  await first.kill();

  const [stream] = readdirSync(from);
  const goBack = (name) =>
    quorate(
      name,
      'recover',
      from,
      `--key-file=${oldKey}`,
      `--key-file=${newKey}`,
      `--stream=${stream}`,
      `--to-revision=${before}`,
      ...PLACE,
    );
  const second = goBack('second');
  await second.says(/are back: "ann"\n.*password is valid again: "bob"\n.*authentication is on/s);
  expect((await clientAt(client, issued('today')).kv.get('key')).text).toBe('value');
  expect(await run('second', 'cert list')).toMatch(/root .* revoked/);
  await expectServed(client, { ...issued('leaked'), ca: issued('today').ca }, false);
  await run('second', `cert revoke --file ${top}/later-leaked/client.crt`);
  await backedUp('second');
  await second.kill();
  const newer = readdirSync(from).find((name) => name !== stream);
  expect(
    (await ctl('second', `backup verify ${from} --stream ${newer} --key-file ${oldKey}`)).stderr,
  ).toContain('no key');
  expect((await recover('undecided', from, newKey).ended).output).toMatch(
    new RegExp(`--stream:\\n(.*\\n)?  ${newer}: member "\\S+" of cluster \\w+, revisions \\d+ to \\d+ \\(20`),
  );

  const third = goBack('third');
  await third.says(new RegExp(`newer streams:\\n  ${newer}.*authentication is on`, 's'));
  await expectServed(client, issued('today'));
  await expectServed(client, issued('later-leaked'), false);
  expect(authorities('third')).toBe(authorities('past'));
  await third.kill();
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
