import { lstatSync, rmSync } from 'node:fs';
import { connect } from 'node:net';

/**
 * Removes a Unix socket file left by an earlier run. A socket that is in use or that we may not try, and
 * any other kind of file, are left alone, so that listening there fails with EADDRINUSE.
 */
export async function removeStaleSocket(path: string): Promise<void> {
  const isSocket = lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true;
  if (isSocket && (await refusesConnections(path))) rmSync(path, { force: true });
}

function refusesConnections(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path }, () => {
      socket.destroy();
      resolve(false);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
  });
}
