import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { Budget, WorkQueue } from '@quorate/runtime';
import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import type { V2Event } from '../../apply/v2/operations.ts';
import { EventWriter, lineOf } from './event-writer.ts';
import { toJson } from './exchange.ts';

const large: V2Event = { action: 'set', node: { key: '/k', value: '<'.repeat(500_000) } };

function stage() {
  const env = new SimEnv(1, 0);
  const response = Object.assign(new PassThrough(), { req: { socket: {} } });
  const onRoom = vi.fn();
  const responses = new Budget(env, { maxBytes: 500_000, maxStallMs: 10_000 });
  const writer = new EventWriter(response as never, responses, new WorkQueue(env as never, 'text'), onRoom);
  async function readUntil(isDone: () => boolean): Promise<string> {
    let text = '';
    response.on('data', (bytes) => (text += bytes));
    for (let turns = 0; turns < 1_000 && !isDone(); turns++) await turn(env.advance(1));
    await turn();
    return text;
  }
  return { env, response, onRoom, writer, readUntil };
}

test('a stream gets a large event whole, and only then the next', async () => {
  const { onRoom, writer, readUntil } = stage();
  expect(writer.write(lineOf(large))).toBe(false);
  expect((await readUntil(() => onRoom.mock.calls.length > 0)) === `${toJson(large)}\n`).toBe(true);
});

test('a single wait ends after it', async () => {
  const { response, writer, readUntil } = stage();
  writer.end(lineOf(large));
  expect((await readUntil(() => response.readableEnded)) === `${toJson(large)}\n`).toBe(true);
  expect(response.readableEnded).toBe(true);
});

test('a client that does not read holds one chunk, and not for long if memory is short', async () => {
  const { env, response, writer } = stage();
  writer.end(lineOf(large));
  env.advance(1_000);
  expect(response.writableLength).toBeLessThan(200_000);
  env.advance(31_000);
  expect(response.destroyed).toBe(true);
  await turn();
  expect(env.timerCount).toBe(0);
});

test('an event that is cut off does not pass for a whole one', () => {
  const { response, writer } = stage();
  writer.write(lineOf(large));
  writer.end();
  expect([response.destroyed, response.writableEnded]).toEqual([true, false]);
});
