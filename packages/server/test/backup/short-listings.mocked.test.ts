/** After an EINTR, Node's `opendir` goes on without the names that it had gathered, and reports nothing. */
import { opendir } from 'node:fs/promises';
import { basename } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stateOf } from './rig.ts';
import { withSegments } from './scenarios.ts';

vi.mock('node:fs/promises', { spy: true });
const real = await vi.importActual<typeof import('node:fs/promises')>('node:fs/promises');

/** Leaves the files out of the next listing that would have them. */
function hide(...paths: string[]): void {
  onTestFinished(() => void vi.mocked(opendir).mockReset());
  const hidden = new Set(paths.map((path) => basename(path)));
  async function* entriesOf(folder: string) {
    for await (const entry of await real.opendir(folder)) if (!hidden.delete(entry.name)) yield entry;
  }
  vi.mocked(opendir).mockImplementation(async (folder) => entriesOf(`${folder}`) as never);
}

test('a restore does not end early because of an interrupted listing', async () => {
  const rig = await withSegments(2);
  const state = stateOf(rig.member.store);
  await rig.stop();
  hide((await rig.stream()).segments.at(-1)!.path);
  expect((await rig.restore()).state).toEqual(state);
});

test.each([/snapshot-/, /part-/, /./])(
  'no history is deleted if a listing lacks %s of a snapshot',
  async (lost) => {
    const rig = await withSegments(2);
    await rig.nextSnapshot();
    await rig.maintained();
    const before = await rig.stream();
    const { path, partPaths } = before.snapshots[0]!;
    hide(...[path, ...partPaths].filter((each) => lost.test(each)));
    await rig.maintained();
    expect(await rig.stream()).toEqual(before);
  },
);
