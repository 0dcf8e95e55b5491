import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { S3Storage } from './s3-storage.ts';

/** A storage whose server answers with these statuses in turn, and hangs up for null. */
async function answering(...statuses: (number | null)[]): Promise<S3Storage> {
  const server = createServer((request, response) => {
    const status = statuses.shift() ?? null;
    if (status === null) request.socket.destroy();
    else response.writeHead(status).end('content');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return new S3Storage('bucket', '', {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'user',
    AWS_SECRET_ACCESS_KEY: 'password',
  });
}

test('a read outlasts a lost connection and a busy server', async () => {
  expect(String(await (await answering(null, 503, 200)).get('file'))).toBe('content');
});

test('a refusal is final', async () => {
  await expect((await answering(403, 200)).get('file')).rejects.toThrow('403');
});
