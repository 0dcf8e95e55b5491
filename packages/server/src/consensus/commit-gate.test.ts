import { type Entry, EntryType, encodeConfChange } from '@quorate/raft';
import { expect, test } from 'vitest';
import { encodeChange } from '../membership/change.ts';
import { CommitGate } from './commit-gate.ts';

const write = (index: number): Entry => ({ index, term: 1, type: EntryType.normal, data: new Uint8Array(0) });

function change(index: number, kind: 'remove' | 'promote'): Entry {
  const data = encodeConfChange(encodeChange({ origin: 1, sequence: index }, { kind, id: 2n }));
  return { index, term: 1, type: EntryType.confChange, data };
}

function open(recoveredCommit: number) {
  const applied: number[] = [];
  const gate = new CommitGate(recoveredCommit, (entries) =>
    applied.push(...entries.map(({ index }) => index)),
  );
  const pass = (sequence: number, ...committedEntries: Entry[]) => gate.pass({ sequence, committedEntries });
  return { gate, pass, applied };
}

test('a removal and what follows it wait for its sync, and for no later one', () => {
  const { gate, pass, applied } = open(0);
  pass(1, write(1), change(2, 'promote'));
  pass(2, change(3, 'remove'));
  pass(3, write(4));
  pass(4, change(5, 'remove'));
  gate.persisted(1);
  expect(applied).toEqual([1, 2]);
  gate.persisted(2);
  expect(applied).toEqual([1, 2, 3, 4]);
  gate.persisted(4);
  pass(5, write(6));
  expect(applied).toEqual([1, 2, 3, 4, 5, 6]);
});

test('a removal that was committed before the start does not wait', () => {
  const { pass, applied } = open(1);
  pass(1, change(1, 'remove'));
  expect(applied).toEqual([1]);
});

test('a snapshot supersedes what waits', () => {
  const { gate, pass, applied } = open(0);
  pass(1, change(1, 'remove'));
  gate.clear();
  gate.persisted(2);
  pass(3, write(10));
  expect(applied).toEqual([10]);
});
