/** The gate's one round of a live move. The others are in the tier `release`. */
import { findEtcd } from '@quorate/testing';
import { expect, test } from 'vitest';
import { eventually } from '../clients/support/program.ts';
import { endpointsOf, LiveMove, open } from '../support/live-move.ts';

test.skipIf(findEtcd() === null)('a live move keeps keys, leases and a watch', async () => {
  await using move = await LiveMove.start(1);
  const etcd = open(endpointsOf(move.etcd));
  const { header } = await etcd.kv.put('key', 'in the snapshot');
  await move.restore();
  const follow = await move.follow();
  const lease = await etcd.lease.grant(3_600);
  await etcd.kv.put('key', 'followed', { lease: lease.id });

  const client = open(endpointsOf(move.quorate));
  const events = client.watch('key', { startRevision: header.revision }).events();
  const nextValue = async () => (await events.next()).value.kv.text;
  await client.kv.put('other', 'passed on');
  expect((await etcd.kv.get('other'))?.text).toBe('passed on');
  expect([await nextValue(), await nextValue()]).toEqual(['in the snapshot', 'followed']);

  await move.finish();
  expect(await follow.ended).toBe(0);
  await eventually(async () => expect((await client.kv.get('other'))?.text).toBe('passed on'));
  expect((await client.lease.timeToLive(lease.id, { keys: true })).keys).toHaveLength(1);
  await client.kv.put('key', 'moved');
  expect(await nextValue()).toBe('moved');
});
