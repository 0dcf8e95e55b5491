import { type Env, nodeWorld } from '@quorate/server';
import { expect, test } from 'vitest';
import { catchingEnv } from '../src/catching-env.ts';

const real = (): Env => nodeWorld({ log() {} }).env;

test.each<[string, (env: Env, callback: () => void) => void]>([
  ['a timer', (env, callback) => env.setTimer(1, callback)],
  ['a deferred callback', (env, callback) => env.afterPoll(callback)],
  ['a background slice', (env, callback) => env.scheduler!.add(callback)],
])('an error from %s is reported', async (_, schedule) => {
  const error = new Error('broken');
  const reported = new Promise((onError) =>
    schedule(catchingEnv(real(), onError), () => {
      throw error;
    }),
  );
  expect(await reported).toBe(error);
});
