import type { ServerProcess } from '@quorate/testing';
import { vi } from 'vitest';

/**
 * Resolves once a starting server reports its final versions. etcd serves before that: now and then it names
 * the storage version 3.5 right after its start.
 */
export async function whenVersioned(starting: Promise<ServerProcess>): Promise<ServerProcess> {
  const server = await starting;
  const check = async (): Promise<void> => {
    const text = await (await fetch(`http://${server.endpoint}/version`)).text();
    const { etcdcluster, storage } = JSON.parse(text);
    if (etcdcluster !== storage) throw new Error(`${server.name} still reports ${text}`);
  };
  try {
    await vi.waitFor(check, { timeout: 30_000 });
  } catch (error) {
    await server.stop();
    throw error;
  }
  return server;
}
