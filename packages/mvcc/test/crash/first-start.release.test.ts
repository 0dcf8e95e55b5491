/** Power loss while the store's first file is made. Needs a C compiler. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildRecorder, readRecording } from '@quorate/testing';
import { boundCommand } from '@quorate/testing/child';
import { expect, onTestFinished, test } from 'vitest';
import { expectWhole } from './whole.ts';

const recorder = buildRecorder();
const IMAGES_PER_STEP = 8;

test.skipIf(recorder === null)(
  'case-22 a first start that loses power does not spoil the next',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'mvcc-first-start-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const [root, logFile, image] = [join(folder, 'root'), join(folder, 'log'), join(folder, 'image')];
    mkdirSync(root);
    const child = fileURLToPath(new URL('./child.ts', import.meta.url));
    const words = ['--conditions=@quorate/source', child, join(root, 'store'), 'none', '1', '0', 'no'];
    const { program, args } = boundCommand(process.execPath, words);
    const env = { ...process.env, ...recorder!.environment({ root, logFile }) };
    expect(spawnSync(program, args, { env }).status).toBe(0);
    const recording = readRecording(logFile, root);
    expect(recording.syncCount).toBeGreaterThan(0);
    for (let step = 0; step <= recording.stepCount; step++) {
      for (let seed = 0; seed < IMAGES_PER_STEP; seed++) {
        recording.image(step, `${step}-${seed}`).writeTo(image);
        await expectWhole(join(image, 'store'), 0);
        rmSync(image, { recursive: true });
      }
    }
  },
  120_000,
);
