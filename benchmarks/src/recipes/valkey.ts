/**
 * The peer of our queue: a stream with a consumer group, on a Valkey that syncs each write before it answers.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { findProgram, spawnBound, stablePorts } from '@quorate/testing';
import { Valkey } from 'iovalkey';
import type { Consumer } from './callers.ts';

export interface ValkeyServer {
  readonly pid: number;
  readonly port: number;
  /** Makes a stream of `count` items. */
  fill(name: string, count: number, value: string): Promise<void>;
  consumer(name: string): Consumer;
  stop(): Promise<void>;
}

type Entries = [stream: string, entries: [id: string, fields: [name: string, value: string]][]][] | null;

const GROUP = 'workers';
const ITEMS_PER_WRITE = 5_000;

/** @returns null if `valkey-server` is not on the PATH */
export async function startValkey(folder: string): Promise<ValkeyServer | null> {
  const program = findProgram('valkey-server');
  if (program === null) return null;
  const [port] = (await stablePorts(1)) as [number];
  const settings = {
    bind: '127.0.0.1',
    port,
    dir: folder,
    save: '',
    appendonly: 'yes',
    appendfsync: 'always',
  };
  const flags = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  const child = spawnBound(program, flags, { stdio: 'ignore' });
  const exited = once(child, 'exit');
  // It connects again until the server listens, and reports each refusal as an event.
  const admin = new Valkey(port, '127.0.0.1').on('error', () => {});
  await admin.ping();
  return {
    pid: child.pid!,
    port,
    async fill(name, count, value) {
      await admin.xgroup('CREATE', name, GROUP, '$', 'MKSTREAM');
      for (let left = count; left > 0; left -= ITEMS_PER_WRITE) {
        const add = ['xadd', name, '*', 'value', value];
        await admin.pipeline(Array.from({ length: Math.min(left, ITEMS_PER_WRITE) }, () => add)).exec();
      }
    },
    consumer(name) {
      const client = new Valkey(port, '127.0.0.1');
      const own = randomUUID();
      return {
        async takeAndAck(limit) {
          const read = await client.xreadgroup('GROUP', GROUP, own, 'COUNT', limit, 'STREAMS', name, '>');
          const entries = (read as Entries)?.[0]?.[1] ?? [];
          if (entries.length > 0) await client.xack(name, GROUP, ...entries.map(([id]) => id));
          return entries.map(([, [, value]]) => value);
        },
        close: () => client.disconnect(),
      };
    },
    async stop() {
      admin.disconnect();
      child.kill('SIGKILL');
      await exited;
    },
  };
}
