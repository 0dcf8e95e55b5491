import { expect, test } from 'vitest';
import { appendEvents, readBounds } from '../apply/v2/history.ts';
import type { V2Event } from '../apply/v2/operations.ts';
import { type Watcher, WatchHub } from './watch-hub.ts';

function stage() {
  const rows = new Map<string, Uint8Array>();
  const nameOf = (key: Uint8Array) => Buffer.from(key).toString('hex');
  const store = { get: () => null, getMeta: (_: string, key: Uint8Array) => rows.get(nameOf(key)) ?? null };
  const transaction = {
    put() {},
    putMeta: (_: string, key: Uint8Array, row: Uint8Array) => rows.set(nameOf(key), row),
  };
  let changed = (): void => {};
  const member = {
    store,
    ended: false,
    onApplied() {},
    onStoreReplaced: (listener: () => void) => (changed = listener),
  };
  const hub = new WatchHub(member as never);
  const seen = { offered: new Set<string>(), delivered: [] as string[], ended: [] as string[] };
  function watch(path: string): Watcher {
    const watcher: Watcher = {
      path,
      recursive: true,
      next: readBounds(store).index + 1,
      get isPaused() {
        seen.offered.add(path);
        return false;
      },
      set isPaused(_) {},
      deliver: () => seen.delivered.push(path) > 0,
      end: () => seen.ended.push(path),
    };
    hub.add(watcher);
    return watcher;
  }
  function apply(event: V2Event): void {
    appendEvents(store, transaction as never, readBounds(store), [event]);
    changed();
  }
  return { hub, rows, seen, watch, apply, changed: () => changed() };
}

test('the end of a directory concerns only the watchers above and below it', () => {
  const { hub, seen, watch, apply } = stage();
  const concerned = ['', '/a', '/a/b', '/a/b/c', '/a/b/c', '/a/b/_d/e'];
  for (const path of [...concerned, '/a/bb', '/a/c', '/b/a/b']) watch(path);
  hub.remove(watch('/a/b/c'));
  hub.remove(watch('/a/b/gone'));
  seen.offered.clear();
  apply({ action: 'expire', node: { key: '/a/b', dir: true } });
  expect(seen.delivered.sort()).toEqual(concerned.sort());
  expect(seen.offered).toEqual(new Set(concerned));
});

test('that of a deep one reaches each of them once, and no other', () => {
  const { seen, watch, apply } = stage();
  const deep = '/d'.repeat(10);
  const concerned = ['/d', '/d'.repeat(6), '/d'.repeat(7), deep, `${deep}/a`];
  for (const path of [...concerned, `${'/d'.repeat(8)}/other`]) watch(path);
  apply({ action: 'delete', node: { key: deep, dir: true } });
  expect(seen.delivered.sort()).toEqual(concerned.sort());
});

test('watchers end if the index goes back, since they would miss events', () => {
  const { rows, seen, watch, apply, changed } = stage();
  apply({ action: 'set', node: { key: '/a' } });
  watch('/a');
  rows.clear();
  changed();
  expect(seen.ended).toEqual(['/a']);
});
