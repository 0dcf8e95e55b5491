import { expect, it, onTestFinished, vi } from 'vitest';
import { Passwords } from '../../src/auth/passwords.ts';
import { AccountStore } from '../../src/v2/auth/account-store.ts';
import { Guard } from '../../src/v2/auth/guard.ts';
import { runMember } from '../support/running-member.ts';
import { instantHasher } from './secured-cluster.ts';

it('a v2 password is hashed again only when its own account has changed', async () => {
  const { member, stop } = await runMember();
  onTestFinished(stop);
  const hasher = instantHasher();
  const verify = vi.spyOn(hasher, 'verify');
  const store = new AccountStore(member);
  const guard = new Guard(member, store, new Passwords(hasher, member.env));
  const setUser = async (name: string, password: string) => {
    const passwordHash = String(await hasher.hash(Buffer.from(password)));
    await store.update((accounts) => {
      accounts.isEnabled = true;
      accounts.users.set(name, { passwordHash, roles: ['root'] });
    });
  };
  const ann = { authorization: `Basic ${btoa('ann:old')}`, commonName: '', peer: '', cancelled: false };
  const admitAnn = () => guard.admit(ann, { kind: 'admin' });

  await setUser('ann', 'old');
  await admitAnn();
  await setUser('bob', 'other');
  await admitAnn();
  expect(verify).toHaveBeenCalledTimes(1);
  await setUser('ann', 'new');
  await expect(admitAnn()).rejects.toMatchObject({ status: 401 });
});
