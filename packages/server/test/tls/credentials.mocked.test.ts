import { SimEnv } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Credentials } from '../../src/tls/credentials.ts';
import { until } from '../support/peer-networks.ts';
import { configOf, hurriedEnv, mutualTls } from './support.ts';

const mount = vi.hoisted(() => ({ hangs: false, stuckReads: 0 }));

vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof import('node:fs/promises')>();
  const readFile = (path: string) =>
    mount.hangs ? new Promise(() => mount.stuckReads++) : real.readFile(path);
  return { ...real, readFile };
});

test('files on a hung mount hold one pool thread, and leave the others to the WAL', async () => {
  const credentials = await Credentials.load(configOf(mutualTls()).tls.client!, hurriedEnv().env);
  onTestFinished(() => credentials.close());
  mount.hangs = true;
  credentials.watch(() => {});
  await until(() => mount.stuckReads > 0);
  expect(mount.stuckReads).toBe(1);
});

test('such a hang shows in the log and the metrics', async () => {
  mount.hangs = false;
  const env = new SimEnv(1, Date.now());
  const credentials = await Credentials.load(configOf(mutualTls()).tls.client!, env as never);
  onTestFinished(() => credentials.close());
  mount.hangs = true;
  credentials.watch(() => {});
  env.advance(20_000);
  const successes: number[] = [];
  credentials.collect({
    value: (name: string, value: number) => name.includes('reload') && successes.push(value),
  } as never);
  expect(successes).toEqual([0, 0]);
  expect(env.logged.filter(({ message }) => message.includes('hangs'))).toHaveLength(1);
});
