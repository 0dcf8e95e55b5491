import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { ByteBudget } from '../../http/gateway/body.ts';
import { Exchange } from './exchange.ts';
import { KeysEndpoint } from './keys.ts';

const MIB = 1024 * 1024;

/** An endpoint whose proposals end only when the test fails them. */
function stuckEndpoint() {
  const env = new SimEnv(1, 0);
  const proposals: ((error: Error) => void)[] = [];
  const errors: string[] = [];
  const member = {
    env,
    stopped: new Promise(() => {}),
    propose: (_: unknown, _bytes: number, _deadline: number, done: () => void) => proposals.push(done),
  };
  const guard = { admit: async () => ({ kind: 'guest' }) };
  const keys = new KeysEndpoint(member as never, guard as never, null as never, null as never);
  const limits = { env: env as never, maxBytes: MIB, budget: new ByteBudget() };
  async function put(count: number, bodyBytes: number): Promise<void> {
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    for (let sent = 0; sent < count; sent++) {
      const request = Object.assign(new PassThrough(), { method: 'PUT', headers });
      const exchange = new Exchange(request as never, new EventEmitter() as never, '', limits);
      keys
        .serve(exchange, '/k', '')
        .catch((error: Error) => errors.push(error.message))
        .finally(() => exchange.release());
      request.end('value='.padEnd(bodyBytes, 'x'));
      await setImmediate();
    }
  }
  return { env, proposals, errors, put, budget: limits.budget };
}

test('large writes that wait are bounded, and leave room for small ones', async () => {
  const { proposals, errors, put } = stuckEndpoint();
  await put(66, MIB);
  expect([proposals.length, errors.length]).toEqual([8, 2]);
  await put(1, 100);
  expect([proposals.length, errors.length]).toEqual([9, 2]);
});

test('a large write that has waited too long fails, never runs, and gives its room back', async () => {
  const { env, proposals, errors, put, budget } = stuckEndpoint();
  await put(64, MIB);
  env.advance(15_000);
  await setImmediate();
  expect(errors).toEqual(Array(56).fill('too many large writes are under way'));

  for (const done of proposals.splice(0)) done(new Error('no quorum'));
  await setImmediate();
  expect(proposals).toEqual([]);
  await put(64, MIB);
  expect([proposals.length, errors.length]).toEqual([8, 64]);
  expect([budget.take(64 * MIB), budget.take(1)]).toEqual([true, false]);
});
