/** Encrypted backups, putting keys back into a running cluster, and the backup's state in the status. */
import { readdirSync, readFileSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { op, prefix } from '@quorate/client';
import { run } from '@quorate/ctl';
import { expect, test } from 'vitest';
import { ours } from '../../packages/ctl/test/harness.ts';
import { backupCommand, eventually, rangesOf, serve, serveRestored, temporaryFolder } from './support.ts';

const SECRET = 'a secret that must not be readable';
const ctl = (line) => ours({ args: line.split(' ') });
const filesIn = (folder) =>
  readdirSync(folder, { recursive: true })
    .map((name) => join(folder, name))
    .filter((path) => statSync(path).isFile());
const backedUp = (target, revision) =>
  eventually(async () => expect((await rangesOf(target)).at(-1).toRevision).toBeGreaterThanOrEqual(revision));

async function newKey() {
  const file = join(temporaryFolder(), 'key');
  return { file, recipient: (await ctl(`backup keygen ${file}`)).stdout.trim() };
}

test('only the secret key opens an encrypted backup, also across a restart', async () => {
  const [key, other] = [await newKey(), await newKey()];
  expect([statSync(key.file).mode & 0o777, (await ctl(`backup keygen ${key.file}`)).code]).toEqual([
    0o600, 1,
  ]);
  const target = { location: temporaryFolder(), env: {} };
  const options = {
    dataDirectory: temporaryFolder(),
    flags: [`--backup-to=${target.location}`, `--backup-encrypt-to=${key.recipient}`],
  };
  for (const name of ['first', 'second']) {
    const { server, client } = await serve(options);
    await backedUp(target, (await client.kv.put(name, SECRET.repeat(10_000))).header.revision);
    await server.stop();
  }
  // The member has read its own last file, or it would have begun another stream.
  expect(await rangesOf(target)).toHaveLength(1);
  expect(filesIn(target.location).filter((path) => readFileSync(path).includes(SECRET))).toEqual([]);

  const verify = async (flags) => (await ctl(`backup verify ${target.location} ${flags}`.trim())).stderr;
  expect(await verify('')).toContain('the backup is encrypted: give its secret key with --key-file');
  expect(await verify(`--key-file=${other.file}`)).toContain('no key of --key-file opens');
  const text = readFileSync(key.file, 'utf8');
  writeFileSync(other.file, text.replace(/.\n$/, ''));
  expect(await verify(`--key-file=${other.file}`)).toMatch(
    /^Error: a secret key in \S+ is mistyped or cut short\n$/,
  );
  writeFileSync(other.file, `\ufeff${text.replaceAll('\n', '\r\n')}`);
  await backupCommand(target, 'verify', `--key-file=${other.file}`);
  const { client } = await serveRestored(target, `--key-file=${key.file}`);
  expect((await client.kv.range(prefix(''))).kvs.map(({ text }) => text === SECRET.repeat(10_000))).toEqual([
    true,
    true,
  ]);

  for (const path of filesIn(target.location)) {
    const bytes = readFileSync(path);
    bytes[bytes.length - 1] ^= 1;
    writeFileSync(path, bytes);
  }
  expect(await ctl(`backup verify ${target.location} --key-file=${key.file}`)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('is damaged: it cannot be decrypted'),
  });
});

test('restore-keys puts a prefix back after a preview, and leaves the rest alone', async () => {
  const target = { location: temporaryFolder(), env: {} };
  const { server, client } = await serve({ flags: [`--backup-to=${target.location}`] });
  await backedUp(target, 1);
  const { id: lease } = await client.lease.grant(3600);
  for (const part of [0, 1, 2])
    await client.kv
      .txn()
      .do(...Array.from({ length: 100 }, (_, n) => op.put(`app/n/${part}-${n}`, 'v')))
      .commit();
  await client.kv.put('app/old-lock', '', { lease });
  await client.kv.put('app/same', 'v');
  const { revision } = (await client.kv.put('app/color', 'blue')).header;
  await client.kv.delete(prefix('app/n/'));
  await client.kv.delete('app/old-lock');
  await client.kv.put('app/new-lock', '', { lease });
  for (const key of ['app/color', 'app/new']) await client.kv.put(key, 'red');
  const last = (await client.kv.put('other', 'stays')).header.revision;
  await backedUp(target, last);
  const line = `--endpoints=${server.endpoint} backup restore-keys app/ --from=${target.location} --to-revision=${revision}`;

  const dry = await ctl(`${line} --dry-run`);
  expect(dry.stdout).toMatch(
    /^changed app\/color\n- red\n\+ blue\nadded app\/n\/0-0\n.*deleted app\/new\n- red\n$/s,
  );
  expect(dry.stderr).toMatch(/lease, now or then: 2 keys.\n302 keys to put back/);
  expect(await ctl(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('nothing was written') });
  expect((await client.kv.range('other')).header.revision).toBe(last);

  // The user answers only after somebody else has written.
  const said = [];
  const answer = async function* () {
    await client.kv.put('app/color', 'green');
    yield 'y\n';
  };
  const io = {
    stdin: Readable.from(answer()),
    env: { NO_COLOR: '1' },
    terminal: { stderr: true },
    stdout() {},
  };
  expect(await run(line.split(' '), { ...io, stderr: (text) => void said.push(text) })).toBe(1);
  expect([
    said.join('').includes('changed since the preview'),
    (await client.kv.get('app/color')).text,
  ]).toEqual([true, 'green']);

  expect(await ctl(`${line} --yes`)).toMatchObject({ code: 0 });
  expect(await client.kv.count(prefix('app/n/'))).toBe(300);
  const rest = (await client.kv.range(prefix(''))).kvs.filter(({ name }) => !name.startsWith('app/n/'));
  expect(rest.map(({ name, text }) => `${name}=${text}`)).toEqual([
    'app/color=blue',
    'app/new-lock=',
    'app/same=v',
    'other=stays',
  ]);
  expect((await client.kv.get('app/same')).version).toBe(1);
});

test('endpoint status and doctor show a backup that fails, until it works again', async () => {
  const location = join(temporaryFolder(), 'backup');
  const storage = temporaryFolder();
  // A link is replaced in one step, so the member never finds the place empty and makes a folder there.
  const linkTo = (place) => {
    symlinkSync(place, `${location}.next`);
    renameSync(`${location}.next`, location);
  };
  linkTo(storage);
  writeFileSync(`${location}.file`, '');
  const { server, client } = await serve({ flags: [`--backup-to=${location}`] });
  const json = async (command) =>
    JSON.parse((await ctl(`--endpoints=${server.endpoint} ${command} -w json`)).stdout);
  const state = async () => (await json('endpoint status'))[0].Backup;
  // The test has only one disk.
  const findings = async () =>
    (await json('doctor')).findings.filter(
      ({ check, problem }) => check === 'backups' && !problem.includes('same disk as the data'),
    );
  await eventually(async () => expect(await state()).toBe('ok'));
  expect(await findings()).toEqual([]);
  linkTo(`${location}.file`);
  await client.kv.put('key', 'value');
  await eventually(async () => expect(await state()).toMatch(/^fails to /));
  expect(await findings()).toMatchObject([{ severity: 'critical' }]);
  linkTo(storage);
  await eventually(async () => expect(await state()).toBe('ok'));
});
