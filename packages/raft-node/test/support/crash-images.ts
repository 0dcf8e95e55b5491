/** Cuts the power of a recorded cluster at seeded moments, and starts it again from what is left. */
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildRecorder, Random, readRecording } from '@quorate/testing';
import { expect, type TestContext } from 'vitest';
import { temporaryFolder } from './real.ts';
import { startCluster } from './recorded-cluster.ts';

export async function checkCrashImages(context: TestContext, seeds: readonly string[]) {
  const recorder = buildRecorder();
  if (recorder === null) return context.skip('no C23 compiler here: crash images are not built');
  const folder = temporaryFolder();
  const [root, logFile, image] = ['root', 'log', 'image'].map((name) => join(folder, name));
  mkdirSync(root);
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--conditions=@quorate/source', join(import.meta.dirname, 'recorded-cluster.ts'), root, logFile],
    { env: { ...process.env, FORCE_COLOR: '0', ...recorder.environment({ root, logFile }) } },
  );
  const recording = readRecording(logFile, root);
  const ackSteps = stdout
    .trim()
    .split('\n')
    .map((line) => recording.stepAt(Number(line.split(' ')[1])));
  expect(ackSteps).toHaveLength(45);

  for (const seed of seeds) {
    const random = new Random(seed);
    const step = random.int(recording.stepCount + 1);
    recording.image(step, random.uint32()).writeTo(image);
    const { members } = await startCluster(image).catch((cause) => {
      throw new Error(`seed ${seed} does not start`, { cause });
    });
    try {
      await members[0].node.read();
      await members[0].node.propose({ key: 1, value: 1 });
      const acknowledged = ackSteps.filter((ackStep) => ackStep <= step).length;
      const values = await Promise.all(
        members.map(({ node, machine }) => node.read(() => machine.values[0] ?? [])),
      );
      expect(values[0].length, seed).toBeGreaterThanOrEqual(acknowledged);
      expect(values, seed).toEqual(Array(3).fill(values[0].map((_, at) => at + 1)));
    } finally {
      await Promise.all(members.map(({ node }) => node.stop()));
    }
    rmSync(image, { recursive: true });
  }
}
