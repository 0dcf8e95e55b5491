import { once } from 'node:events';
import { expect, test } from 'vitest';
import { dial } from './connection.ts';

test.each(['unix', 'unixs'])('a %s path that is too long fails as an error of the socket', async (scheme) => {
  const socket = dial(`${scheme}:///${'a'.repeat(200)}`, 'h2', {});
  const [error] = await once(socket, 'error');
  expect(['EINVAL', 'ENOENT']).toContain(error.code);
});
