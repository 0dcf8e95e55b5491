/**
 * The server under the libraries that our recipes are compared with. It syncs each write before it answers.
 */
import { once } from 'node:events';
import { findProgram, spawnBound, stablePorts } from '@quorate/testing';
import { Redis } from 'ioredis';

export interface ValkeyServer {
  readonly port: number;
  stop(): Promise<void>;
}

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
  const probe = new Redis(port, '127.0.0.1').on('error', () => {});
  await probe.ping();
  probe.disconnect();
  return {
    port,
    async stop() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
