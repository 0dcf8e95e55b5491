import { randomBytes, randomInt } from 'node:crypto';
import { setImmediate as turn } from 'node:timers/promises';
import { beforeEach, expect, it } from 'vitest';
import { bcryptHasher } from '../node/bcrypt.ts';
import type { User } from './auth-store.ts';
import { MAX_WAITING_LOGINS, Passwords, RESERVED_LOGINS } from './passwords.ts';

const ann: User = {
  name: 'ann',
  passwordHash: Buffer.from('right'),
  passwordId: 1,
  noPassword: false,
  roles: [],
};

/** Hashes in progress. Calling one completes it. */
let running: (() => void)[];
let passwords: Passwords;
beforeEach(() => {
  running = [];
  const slowly = <T>(result: T) => new Promise<T>((resolve) => running.push(() => resolve(result)));
  const verify = (password: Uint8Array, hash: Uint8Array) => slowly(Buffer.compare(password, hash) === 0);
  passwords = new Passwords({ concurrency: 1, hash: slowly, verify }, { randomBytes });
});

const from = (host: string) => ({ cancelled: false, peer: `${host}:${randomInt(1024, 65_536)}` });
const logIn = (password: string, user: User | null = ann, call = from('10.0.0.1')) =>
  passwords.verify(user?.name ?? 'nobody', user ?? undefined, Buffer.from(password), call);

/** Completes hashes until no new one starts. @returns how many there were */
async function finishHashes(): Promise<number> {
  let count = 0;
  for (await turn(); running.length > 0; await turn(), count++) {
    expect(running).toHaveLength(1);
    running.pop()!();
  }
  return count;
}

it('many logins with the right password cost one hash, until the stored hash changes', async () => {
  const logins = Promise.all(
    Array.from({ length: 64 }, (_, i) => logIn('right', ann, from(`host${i % 20}`))),
  );
  expect(await finishHashes()).toBe(1);
  expect(await logins).not.toContain(false);
  const late = logIn('right', { ...ann, passwordHash: Buffer.from('new') });
  expect([await finishHashes(), await late]).toEqual([1, false]);
});

it('a user who may have no password cannot log in, whatever is stored', async () => {
  const login = logIn('right', { ...ann, noPassword: true });
  expect([await finishHashes(), await login]).toEqual([1, false]);
});

it('an unknown user costs the same hash as a wrong password', async () => {
  const logins = Promise.all([logIn('wrong'), logIn('wrong', null)]);
  expect([await finishHashes(), await logins]).toEqual([2, [false, false]]);
});

it('a guess learns nothing from the proof after a wrong one, even a cancelled one, until a hash is paid', async () => {
  await Promise.all([logIn('right'), finishHashes()]);
  const call = from('10.0.0.1');
  logIn('wrong', ann, call).catch(() => {});
  call.cancelled = true;
  const right = logIn('right');
  expect(await Promise.race([right, turn('waits')])).toBe('waits');
  expect([await finishHashes(), await right]).toEqual([1, true]);
});

it('a flood is bounded, and does not hold up a user who has logged in before, or a new password', async () => {
  await Promise.all([logIn('right'), finishHashes()]);
  for (let i = 0; i < MAX_WAITING_LOGINS; i++) void logIn('wrong', null);
  await expect(logIn('wrong', null)).rejects.toThrow('TOO_MANY_REQUESTS');
  expect(await logIn('right')).toBe(true);
  void passwords.hash(Buffer.from('new'), { cancelled: false });
  expect(running).toHaveLength(2);
});

/** Completes hashes until `login` has succeeded. @returns how many there were */
async function hashesUntil(login: Promise<boolean>): Promise<number> {
  let count = 0;
  for (; (await Promise.race([login, turn('waits')])) === 'waits'; count++) running.pop()!();
  expect(await login).toBe(true);
  return count;
}

it.each([
  ['her name', () => ann],
  ['many names', (index: number) => ({ ...ann, name: `user${index}` })],
  ['many names, and hers last', (index: number) => (index < 4_000 ? { ...ann, name: `user${index}` } : ann)],
])("a flood under %s delays another host's first login by one hash", async (_, userOf) => {
  for (let i = 0; i < MAX_WAITING_LOGINS; i++) void logIn('wrong', userOf(i), from('[fd00::1]'));
  await expect(logIn('wrong', ann, from('[fd00::1]'))).rejects.toThrow('TOO_MANY_REQUESTS');
  expect(await hashesUntil(logIn('right', ann, from('[fd00::2]')))).toBe(2);
});

it("a flood under one name delays another's first login from the same host by one hash", async () => {
  for (let i = 0; i < 100; i++) void logIn('wrong', null);
  expect(await hashesUntil(logIn('right'))).toBe(2);
});

it('a flood under names that have proofs delays another host by one hash', async () => {
  const users = Array.from({ length: 20 }, (_, index) => ({ ...ann, name: `user${index}` }));
  await Promise.all([...users.map((user) => logIn('right', user)), finishHashes()]);
  for (const user of users) void logIn('wrong', user);
  expect(await hashesUntil(logIn('right', ann, from('10.0.0.2')))).toBe(2);
});

it.each([ann, null])('the order of refusals does not show whether a name exists: %#', async (user) => {
  await Promise.all([logIn('right'), finishHashes()]);
  for (let i = 0; i < 10; i++) void logIn('wrong', { ...ann, name: `user${i}` });
  expect(await hashesUntil(logIn('wrong', user).then((matches) => !matches))).toBe(11);
});

it.each([ann, null])('nor does the time that a cancelled login takes: %#', async (user) => {
  await Promise.all([logIn('right'), finishHashes()]);
  void logIn('wrong', { ...ann, name: 'ahead' });
  const call = from('10.0.0.1');
  const cancelled = logIn('wrong', user, call).catch((error) => error.code);
  await turn();
  call.cancelled = true;
  expect([await finishHashes(), await cancelled]).toEqual([1, 'REQUEST_CANCELED']);
});

it('wrong guesses behind the backlogs of many hosts delay her by a hash for each host', async () => {
  await Promise.all([logIn('right'), finishHashes()]);
  for (let host = 0; host < 10; host++) {
    for (let i = 0; i < 100; i++) void logIn('wrong', { ...ann, name: `user${i}` }, from(`host${host}`));
    void logIn('wrong', ann, from(`host${host}`));
  }
  expect(await hashesUntil(logIn('right'))).toBe(11);
});

it('a flood from many hosts is bounded too', async () => {
  for (let i = 0; i < MAX_WAITING_LOGINS + RESERVED_LOGINS; i++) void logIn('wrong', null, from(`host${i}`));
  await expect(logIn('wrong', null)).rejects.toThrow('TOO_MANY_REQUESTS');
});

it('the real hasher verifies its own hashes, and no hash that it cannot read', async () => {
  const { hash, verify } = bcryptHasher(4);
  const [right, wrong] = [Buffer.from('a\0b'), Buffer.from('a\0c')];
  const stored = await hash(right);
  expect(String(stored)).toMatch(/^\$2a\$04\$/);
  expect(await Promise.all([verify(right, stored), verify(wrong, stored), verify(right, right)])).toEqual([
    true,
    false,
    false,
  ]);
  expect(await verify(right, Buffer.from(`${stored}\n`))).toBe(true);
});
