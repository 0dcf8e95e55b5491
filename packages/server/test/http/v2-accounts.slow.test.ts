import { expect, onTestFinished, test } from 'vitest';
import { AccountStore } from '../../src/v2/auth/account-store.ts';
import { runMember } from '../support/running-member.ts';

test('concurrent changes of v2 accounts all succeed, with two log entries each at most', async () => {
  const { member, stop } = await runMember({ unsafeNoFsync: true });
  onTestFinished(stop);
  const store = new AccountStore(member);
  const changes = 120;
  const before = member.appliedIndex;
  await Promise.all(Array.from({ length: changes }, () => store.update(() => {})));
  // A new member also publishes its URLs and its version.
  expect(member.appliedIndex - before).toBeLessThan(2 * changes + 10);
});
