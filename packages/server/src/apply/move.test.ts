import { createHash } from 'node:crypto';
import { type Init, MoveStep, MoveState_Phase as Phase } from '@quorate/proto';
import { expect, test } from 'vitest';
import { appliedState } from '../../test/support/applied-state.ts';
import { followingRow, MOVE_TABLE } from './move.ts';

const OUT_OF_STEP = 'MOVE_OUT_OF_STEP';
const bytes = (text: string) => Buffer.from(text);

function following() {
  const state = appliedState();
  const transaction = state.store.begin(1, 1);
  transaction.putMeta(MOVE_TABLE, ...followingRow());
  transaction.commit();
  state.move.reload();
  const step = (init: Init<MoveStep>) =>
    state.apply({ kind: 'move', step: MoveStep.decode(MoveStep.encode(init)) }).refusal?.code ?? 'ok';
  const to = (phase: Phase, fence: bigint, more = {}) =>
    step({
      fence,
      transition: { phase, serial: state.move.state.serial, revision: state.store.revision, ...more },
    });
  const write = () => state.apply({ kind: 'lease-grant', id: 99n, ttlSec: 5 }).refusal?.code ?? 'ok';
  expect(to(Phase.FOLLOWING, 0n, { source: 7n })).toBe('ok');
  return { ...state, step, to, write };
}

function put(key: string, modRevision: number, more = {}) {
  return {
    kv: { key: bytes(key), value: bytes('v'), modRevision, createRevision: modRevision, version: 1, ...more },
  };
}

test('err-MoveOutOfStep revisions are taken in order, and once', () => {
  const { step, store } = following();
  expect([3, 2, 2, 3].map((revision) => step({ events: [put(`k${revision}`, revision)] }))).toEqual([
    OUT_OF_STEP,
    'ok',
    'ok',
    'ok',
  ]);
  expect([store.revision, store.get(bytes('k2'))?.version]).toEqual([3, 1]);
});

test('err-MoveDiverged a revision that comes out differently changes nothing', () => {
  const { step, store } = following();
  for (const odd of [put('b', 2, { version: 2 }), { type: 1, kv: { key: bytes('b'), modRevision: 2 } }])
    expect(step({ events: [put('a', 2), odd] })).toBe('MOVE_DIVERGED');
  expect([store.revision, store.get(bytes('a'))]).toEqual([1, null]);
});

test('a dropped lease leaves its keys to the events', () => {
  const { step, store } = following();
  step({ events: [put('a', 2, { lease: 5n })] });
  expect([step({ leases: [{ id: 5n, ttl: 10 }] }), step({ leases: [{ id: 5n }] })]).toEqual(['ok', 'ok']);
  expect([store.revision, store.get(bytes('a'))?.lease]).toEqual([2, 5n]);
});

test('a large step is taken only if its pieces belong together', () => {
  const { step, store } = following();
  const whole = MoveStep.encode({ events: [put('a', 2)] });
  const last = { index: 1, data: whole.subarray(4), sha256: createHash('sha256').update(whole).digest() };
  expect(step({ part: last })).toBe(OUT_OF_STEP);
  step({ part: { data: bytes('else') } });
  expect(step({ part: last })).toBe(OUT_OF_STEP);
  step({ part: { data: whole.subarray(0, 4) } });
  expect([step({ part: last }), store.revision]).toEqual(['ok', 2]);
});

test('steps that would stop a member are refused', () => {
  const { step } = following();
  expect(step({ leases: [{ id: 0n, ttl: 1 }] })).toBe(OUT_OF_STEP);
  expect(step({ auth: [{ table: 'members', key: bytes('k') }] })).toBe(OUT_OF_STEP);
  expect(step({ auth: [{ table: 'authUsers', key: bytes('k'), value: Uint8Array.of(0xff) }] })).toBe(
    OUT_OF_STEP,
  );
  expect(step({ events: [put('', 2)] })).toBe('MOVE_DIVERGED');
});

test('a cutover that was given up can never open the cluster', () => {
  const { to, move, write } = following();
  const { serial } = move.state;
  expect([to(Phase.CUTTING, 1n), to(Phase.SEALED, 1n), to(Phase.FOLLOWING, 1n)]).toEqual(['ok', 'ok', 'ok']);
  expect([to(Phase.CUTTING, 2n), to(Phase.FOLLOWING, 2n)]).toEqual(['ok', 'ok']);
  for (const phase of [Phase.CUTTING, Phase.SEALED, Phase.OPEN])
    expect(to(phase, 1n, { serial })).toBe(OUT_OF_STEP);
  expect(write()).toBe('MEMBER_JOINING');
});

test('a cutover that goes back from SEALED takes steps again, and cannot open before it has sealed anew', () => {
  const { to, step, move } = following();
  const { serial } = move.state;
  to(Phase.CUTTING, 1n, { memberUrls: ['http://a:1'] });
  to(Phase.SEALED, 1n);
  const delayedOrForeign = [to(Phase.CUTTING, 1n, { serial }), to(Phase.CUTTING, 2n, { serial: 0n })];
  expect(delayedOrForeign).toEqual([OUT_OF_STEP, OUT_OF_STEP]);
  expect([to(Phase.CUTTING, 1n, { serial: 0n }), to(Phase.OPEN, 1n)]).toEqual(['ok', OUT_OF_STEP]);
  expect(step({ fence: 1n, leases: [{ id: 5n, ttl: 10 }] })).toBe('ok');
  expect([to(Phase.SEALED, 1n), to(Phase.OPEN, 1n), move.state.memberUrls]).toEqual([
    'ok',
    'ok',
    ['http://a:1'],
  ]);
});

test('only the cutover under way feeds, seals and opens the cluster, which then stays open', () => {
  const { to, step, write } = following();
  to(Phase.CUTTING, 1n);
  const refused = [
    step({ events: [put('a', 2)] }),
    to(Phase.CUTTING, 2n),
    to(Phase.SEALED, 2n),
    to(Phase.SEALED, 1n, { revision: 2 }),
    to(Phase.OPEN, 1n),
  ];
  expect(to(Phase.SEALED, 1n)).toBe('ok');
  refused.push(step({ fence: 1n, events: [put('a', 2)] }));
  expect([write(), to(Phase.OPEN, 1n), write()]).toEqual(['MEMBER_JOINING', 'ok', 'ok']);
  refused.push(to(Phase.FOLLOWING, 1n), step({ fence: 1n, events: [put('a', 2)] }));
  expect(new Set(refused)).toEqual(new Set([OUT_OF_STEP]));
});
