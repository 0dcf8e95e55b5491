/**
 * The log is a stored format, and members of two releases apply it side by side. The digests below are what
 * release dcebb105 gives for this history, and must never be updated.
 */
import { createHash } from 'node:crypto';
import { MoveStep, RunRequest } from '@quorate/proto';
import { expect, test } from 'vitest';
import { decodeEntry, encodeEntry } from '../src/apply/entry-codec.ts';
import type { Operation, PutOperation, TxnStep } from '../src/apply/operations.ts';
import { decodeAuthChange } from '../src/auth/changes.ts';
import { appliedState } from './support/applied-state.ts';

const LOG_SHA256 = '0d595c2dec1c5a7d669e659e8929c4f999dbdc2dcd75d3f981c70f5f89b79a49';
const STATE_HASH = '6e110f9f9cfdda7d';

const bytes = (text: string) => Buffer.from(text);
const NONE = bytes('');
const FLAGS = { prevKv: false, ignoreValue: false, ignoreLease: false };
const put = (key: string, lease = 0n): PutOperation => ({
  kind: 'put',
  key: bytes(key),
  value: bytes('v'),
  lease,
  ...FLAGS,
});
const remove = (key: string) =>
  ({ kind: 'delete-range', key: bytes(key), rangeEnd: NONE, prevKv: true }) as const;
const run = (key: string, procedure: object): Operation => ({
  kind: 'procedure',
  request: RunRequest.decode(RunRequest.encode({ key: bytes(key), ...procedure })),
});
const alarm = (action: number, alarm: number): Operation => ({ kind: 'alarm', action, memberId: 1n, alarm });
const v2 = (action: 'set' | 'delete', path: string): Operation => ({
  ...({ kind: 'v2-write', action, path, value: bytes('v'), prevValue: NONE, prevIndex: 0n } as const),
  ...{ dir: false, recursive: true, refresh: false, ttlSec: 5, nowMs: 1_800_000_000_000 },
});
const range: TxnStep = {
  ...({
    kind: 'range',
    key: bytes('a'),
    rangeEnd: bytes('z'),
    limit: 3,
    revision: 0,
    sortOrder: 1,
    sortTarget: 2,
  } as const),
  ...{ serializable: true, keysOnly: true, countOnly: false },
  ...{ minModRevision: 1, maxModRevision: 900, minCreateRevision: 2, maxCreateRevision: 800 },
};
const ITEM = '0000000000000001';
const claim = run('t/q/', { claim: { limit: 1, lease: 1n, place: '' } });

/** One of each kind, apart from the alarm. */
function everyKind(round: number): Operation[] {
  const id = BigInt(10 + round);
  const compare = [{ result: 0, target: 1, key: bytes('none'), rangeEnd: NONE, number: 0n, value: NONE }];
  const inner = { kind: 'txn', compare: [], success: [put('b'), { kind: 'none' }], failure: [] } as const;
  return [
    { kind: 'lease-grant', id, ttlSec: 60 },
    put('a', id),
    put('t/over'),
    {
      kind: 'txn',
      compare,
      success: [range, inner, remove('c')],
      failure: [put('d')],
      maxAnswerBytes: 9_000,
    },
    { kind: 'txn', compare, success: [remove('b')], failure: [] },
    { ...remove('t/over'), maxAnswerBytes: 9_000 },
    run('n', { add: { delta: -7n } }),
    claim,
    remove(`t/q/claims/${ITEM}`),
    run('t/q/', { ack: { deliveries: [{ id: ITEM, token: 1n }] } }),
    { kind: 'lease-checkpoint', term: 1, checkpoints: [{ id, grantIndex: 0, remainingTtlSec: 9 }] },
    { kind: 'lease-expire', id, grantIndex: 0, term: 2 },
    { kind: 'lease-revoke', id },
    v2('set', '/x'),
    v2('set', '/y'),
    v2('delete', '/x'),
    { kind: 'v2-expire', nowMs: 1_900_000_000_000 },
    decodeAuthChange('RoleAdd', Uint8Array.of(0x0a, 1, 0x61 + round)),
    { kind: 'login', secretDigest: bytes('digest') },
    { kind: 'quota-set', prefix: bytes('u/'), maxKeys: 1, maxBytes: 2, maxTotalBytes: 3 },
    { kind: 'quota-count' },
    { kind: 'quota-delete', prefix: bytes('u/') },
    { kind: 'user-limits', user: 'ann', callsPerSec: 1, bytesPerSec: 2, maxWatches: 3, maxLeases: 4 },
    { kind: 'member-attributes', memberId: 1n, name: 'é', clientUrls: ['http://a', 'http://b'] },
    { kind: 'member-update', memberId: 1n, peerUrls: ['http://c'] },
    { kind: 'member-key', memberId: 1n, key: 'k', by: 2n, byKey: 'b', signature: 's' },
    { kind: 'cluster-version', version: '3.7.0+level.1' },
    { kind: 'downgrade', target: round % 2 === 0 ? '3.6.0' : null },
    { kind: 'move', step: MoveStep.decode(MoveStep.encode({ fence: 3n })) },
    { kind: 'compact', revision: 2 + round, physical: true },
    { kind: 'revision-jump', isForced: round === 3, revision: 5_000 },
  ];
}

const HISTORY: Operation[] = [
  { kind: 'lease-grant', id: 1n, ttlSec: 600 },
  put(`t/q/items/${ITEM}`),
  { kind: 'quota-set', prefix: bytes('t/'), maxKeys: 0, maxBytes: 0, maxTotalBytes: 2_000 },
  ...everyKind(0),
  // That release let these claims pass the quota, so they must pass it when they are replayed.
  ...Array.from({ length: 30 }, () => [claim, remove(`t/q/claims/${ITEM}`)]).flat(),
  ...[alarm(1, 1), ...everyKind(1), alarm(2, 1)],
  ...[alarm(1, 2), ...everyKind(2), alarm(2, 2)],
  ...everyKind(3),
];

test('every kind of entry keeps the bytes and the effects that the last release gave it', () => {
  const state = appliedState();
  const log = createHash('sha256');
  for (const [at, operation] of HISTORY.entries()) {
    const caller = at % 2 === 0 ? null : { user: 'ann', passwordId: at };
    const data = encodeEntry(7, at, operation, caller, at % 3 === 0 ? bytes('\bstamp!!') : NONE);
    log.update(data);
    state.apply(decodeEntry(data).operation);
  }
  expect([log.digest('hex'), state.stateHash.now.hash.toString(16)]).toEqual([LOG_SHA256, STATE_HASH]);
});
