/** Readiness of a member that has yet to publish its name and client URLs. */
import { expect, test, vi } from 'vitest';
import { Health } from '../../src/http/health.ts';
import type { Member } from '../../src/member/member.ts';
import { SimWorld } from '../support/sim-member.ts';

function checkRead(member: Member): Promise<string | null> {
  return new Promise(new Health(member).checks.readyz.get('linearizable_read')!);
}

test('a member is not ready until it has published; a check waits for that as long as for a read', async () => {
  const world = new SimWorld(1);
  const member = await world.start();
  const isPublished = vi.spyOn(member, 'isPublished', 'get').mockReturnValue(false);
  expect(await world.until(checkRead(member))).toBe('etcdserver: request timed out');
  world.env.setTimer(500, () => isPublished.mockRestore());
  expect(await world.until(checkRead(member))).toBeNull();
  expect(member.isPublished).toBe(true);
});
