/**
 * Allocates ports below the ephemeral range, so that no outgoing connection takes a member's port while the
 * member is down.
 */
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

const LOWEST = 20_000;
const HIGHEST = 32_000;

/** No other call, in any process, returns these ports until this process ends. Each costs a descriptor. */
export async function stablePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt++) {
    if (attempt > 1000) throw new Error('no free ports');
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST));
    if ((await claim(port)) && (await isFree(port))) ports.push(port);
  }
  return ports;
}

/** The lock is a UDP port below the range: the kernel grants it once, and releases it even after a crash. */
function claim(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const lock = createSocket('udp4').unref();
    lock.once('error', (error: NodeJS.ErrnoException) => {
      lock.close();
      if (error.code === 'EADDRINUSE') resolve(false);
      else reject(error);
    });
    lock.bind(port - (HIGHEST - LOWEST), '127.0.0.1', () => resolve(true));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
