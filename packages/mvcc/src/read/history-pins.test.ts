import { describe, expect, test, vi } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { compact, put } from '../../test/snapshot/stores.ts';
import { CompactedError } from '../types.ts';
import { HistoryPins } from './history-pins.ts';

const KEYS = 3_000;
const ALL = { key: Buffer.of(0), end: Buffer.of(0), limit: 0, revision: 2 };
const LIMITS = {
  ...TINY,
  sliceMs: 0,
  headPartEntries: KEYS,
  mergeSliceKeys: KEYS,
  removeSliceRecords: 4 * KEYS,
  removePassRecords: 4 * KEYS,
  repackBytes: 1 << 20,
  blockKeys: 64,
};

class World extends Harness {
  /** The next turn of a read that is held back. */
  #heldTurns: (() => void)[] = [];

  constructor(sliceMs = 0) {
    super({ ...LIMITS, sliceMs });
    this.write(KEYS);
    this.settle();
  }

  write(count: number): void {
    const value = `${this.store.revision}`.repeat(100);
    put(this.store, Object.fromEntries(Array.from({ length: count }, (_, key) => [key, value])));
  }

  /** Deletes everything, compacts the tombstones away, and creates a third of the keys again. */
  overtake(): void {
    const deleting = this.begin(this.store.appliedIndex + 1);
    deleting.deleteRange(ALL);
    deleting.commit();
    this.settle();
    this.write(1);
    compact(this.store, this.store.revision);
    this.settle();
    this.write(KEYS / 3);
    this.settle();
  }

  /** Keeps back the turns that `begin` asks for, so that a read stays unfinished. */
  hold(begin: () => void): void {
    this.settle();
    begin();
    this.#heldTurns = this.turns.splice(0);
  }

  /** Lets the read look at the store and the clock. */
  wakeRead(): void {
    const held = this.#heldTurns;
    for (const turn of held) turn();
    const asked = this.turns.splice(0);
    this.#heldTurns = asked.filter((turn) => held.includes(turn));
    this.turns.push(...asked.filter((turn) => !held.includes(turn)));
    this.settle();
  }

  /** Lets the read, and all that follows from it, run to the end. */
  finishRead(): void {
    this.turns.push(...this.#heldTurns.splice(0));
    this.settle();
  }
}

describe('a read that a compaction overtakes', () => {
  function overtaken() {
    const world = new World();
    const caller = { cancelled: false };
    const [read, removed] = [vi.fn(), vi.fn()];
    const expected = Buffer.concat(world.store.rangePageSync(ALL).chunks);
    world.store.releaseMemory();
    world.hold(() => world.store.rangePage(ALL, read, caller));
    world.overtake();
    world.store.whenCompacted(world.store.compactRevision, removed);
    world.wakeRead();
    expect([...read.mock.calls, ...removed.mock.calls]).toEqual([]);
    return { world, caller, read, removed, expected };
  }

  test('sem-032 ends at its revision, and then the history goes', () => {
    const { world, read, removed, expected } = overtaken();
    world.finishRead();
    expect(read).toHaveBeenCalledWith(null, expect.objectContaining({ records: KEYS }));
    expect(Buffer.concat(read.mock.calls[0]![1].chunks).equals(expected)).toBe(true);
    expect(removed).toHaveBeenCalledWith(null);
  });

  test('sem-074 does not keep its revision readable for others', () => {
    expect(() => overtaken().world.store.rangeSync(ALL)).toThrow(CompactedError);
  });

  test('lets the history go with its caller', () => {
    const { world, caller, read, removed } = overtaken();
    caller.cancelled = true;
    world.finishRead();
    expect(read).toHaveBeenCalledWith(expect.any(Error), null);
    expect(removed).toHaveBeenCalledWith(null);
  });

  test('fails after ten seconds', () => {
    const { world, read, removed } = overtaken();
    world.nowMs += 10_000;
    world.finishRead();
    expect(read).toHaveBeenCalledWith(expect.any(CompactedError), null);
    expect(removed).toHaveBeenCalledWith(null);
  });

  test('does not delay a snapshot', () => {
    // Only the read takes time, so the snapshot needs few turns of the queue that the two share.
    const world = new World(1);
    const read = vi.fn();
    const filter = () => ++world.nowMs > 0;
    world.hold(() => world.store.range({ ...ALL, filter }, read));
    world.overtake();
    const opened = vi.fn();
    world.store.openSnapshot(opened);
    for (let turn = 0; turn < 1_000 && opened.mock.calls.length === 0; turn++) world.wakeRead();
    expect(read).not.toHaveBeenCalled();
    expect(opened).toHaveBeenCalledWith(null, expect.anything());
  });
});

test('sem-185 a hash that a compaction overtakes is that of the history before it', () => {
  const world = new World();
  world.write(KEYS);
  world.settle();
  const [before, overtaken] = [vi.fn(), vi.fn()];
  world.store.hashKv(0, before);
  world.settle();
  world.store.hashKv(0, overtaken);
  compact(world.store, world.store.revision);
  world.settle();
  expect(overtaken.mock.calls).toEqual(before.mock.calls);
});

test('history is kept for the oldest of several reads, whichever began first', () => {
  const pins = new HistoryPins();
  const [, oldest] = [5, 3, 7].map((revision) => pins.pin(revision));
  expect(pins.keptRevision(9)).toBe(3);
  pins.release(oldest!);
  expect(pins.keptRevision(9)).toBe(5);
});
