import { beforeEach, expect, test, vi } from 'vitest';
import { UploadScheduler } from './upload-scheduler.ts';

let nowMs = 0;
let scheduler: UploadScheduler;
beforeEach(() => {
  scheduler = new UploadScheduler(8, () => nowMs);
});

function add(connection: object) {
  const upload = { connection, bytes: 1, start: vi.fn() };
  scheduler.add(upload);
  return upload;
}

test('a slow connection keeps its place in line while quick ones fill the room', () => {
  const first = add({});
  nowMs += 500;
  scheduler.remove(first);
  const quick = Array.from({ length: 8 }, () => add({}));
  const waiting = [add(first.connection), add({})];
  scheduler.remove(quick[0]!);
  expect(waiting.map(({ start }) => start.mock.calls.length)).toEqual([1, 0]);
});

test('any number of slow connections leave room for others, until they are quick again', () => {
  const connections = Array.from({ length: 20 }, () => ({}));
  /** Gives each connection a turn. Returns how many began at once. */
  const round = (turnMs: number): number => {
    const uploads = connections.map(add);
    const started = uploads.filter(({ start }) => start.mock.calls.length > 0).length;
    expect(scheduler.hasRoomFor({})).toBe(started < 8);
    for (const upload of uploads) {
      expect(upload.start).toHaveBeenCalledOnce();
      nowMs += turnMs;
      scheduler.remove(upload);
    }
    return started;
  };
  expect([round(500), round(1), round(1)]).toEqual([8, 6, 8]);
});
