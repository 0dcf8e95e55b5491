import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { S3Storage } from './s3-storage.ts';

async function servedBy(server: Server): Promise<S3Storage> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return new S3Storage('bucket', '', {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'user',
    AWS_SECRET_ACCESS_KEY: 'password',
  });
}

/** A storage whose server answers with these statuses in turn, and hangs up for null. */
function answering(...statuses: (number | null)[]): Promise<S3Storage> {
  const server = createServer((request, response) => {
    const status = statuses.shift() ?? null;
    if (status === null) request.socket.destroy();
    else response.writeHead(status).end('content');
  });
  return servedBy(server);
}

test('a read outlasts a lost connection and a busy server', async () => {
  expect(String(await (await answering(null, 429, 503, 200)).get('file'))).toBe('content');
});

test.each([
  ['counts as unreadable', 200, true],
  ['does not in an outage', 503, false],
])('an object that the server never delivers %s', async (_what, listStatus, isDamaged) => {
  const server = createServer(({ url = '' }, response) => {
    response
      .writeHead(url.includes('list-type') ? listStatus : 503)
      .end('<ListBucketResult></ListBucketResult>');
  });
  const error = await (await servedBy(server)).get('file').catch((thrown) => thrown);
  expect(error.message).toContain('503');
  expect(error.code === 'EIO').toBe(isDamaged);
});

test('nor if the outage ends just before the listing', async () => {
  let isDown = true;
  const server = createServer(({ url = '' }, response) => {
    isDown &&= !url.includes('list-type');
    response.writeHead(isDown ? 503 : 200).end('<ListBucketResult></ListBucketResult>');
  });
  expect(await (await servedBy(server)).get('file')).not.toBeNull();
});

test.each<[string, (response: ServerResponse) => void, boolean]>([
  [
    'is cut off',
    (response) => response.writeHead(200, { 'content-length': 9 }).write('a', () => response.destroy()),
    true,
  ],
  [
    'is archived',
    (response) => response.writeHead(403, { 'x-amz-error-code': 'InvalidObjectState' }).end(),
    true,
  ],
  [
    'is forbidden',
    (response) => response.writeHead(403, { 'x-amz-error-code': 'AccessDenied' }).end(),
    false,
  ],
])('whether an object that %s counts as unreadable', async (_what, answer, isDamaged) => {
  const server = createServer(({ url = '' }, response) => {
    if (url.includes('list-type')) response.end('<ListBucketResult></ListBucketResult>');
    else answer(response);
  });
  const error = await (await servedBy(server)).get('file').catch((thrown) => thrown);
  expect(error.code === 'EIO').toBe(isDamaged);
});

test('an upload carries its checksum', async () => {
  const bytes = Buffer.alloc(1_200_000, 'abcdefg');
  let checksum: unknown;
  const server = createServer((request, response) => {
    checksum = request.headers['content-md5'];
    request.resume().on('end', () => response.end());
  });
  await (await servedBy(server)).put('file', bytes);
  expect(checksum).toBe(createHash('md5').update(bytes).digest('base64'));
});

test('removing an object that does not exist is no error, even if the server calls it one', async () => {
  const storage = await answering(404, 403);
  await storage.remove('missing');
  await expect(storage.remove('forbidden')).rejects.toThrow('403');
});

test('a server that switches protocols fails the request', async () => {
  const server = createServer((_request, response) => {
    response.writeHead(101, { connection: 'upgrade', upgrade: 'other' }).end();
  });
  await expect((await servedBy(server)).remove('file')).rejects.toThrow('no usable response');
});

test('a refusal is final', async () => {
  await expect((await answering(403, 200)).get('file')).rejects.toThrow('403');
});

test.each([
  [1e3, 'the S3 server did not answer in time'],
  [20e6, 'stored'],
])('an upload of %d bytes that takes 100 s: %s', async (bytes, outcome) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const server = createServer((request, response) => {
    vi.advanceTimersByTime(100_000);
    request.resume().on('end', () => response.end());
  });
  const put = (await servedBy(server)).put('file', new Uint8Array(bytes));
  expect(await put.then(() => 'stored', String)).toContain(outcome);
});

/** A storage whose server lists these pages of names in the stream `s`, whatever it is asked for. */
function listing(...pages: string[][]): Promise<S3Storage> {
  const server = createServer(({ url = '' }, response) => {
    const at = Number(/continuation-token=(\d+)/.exec(url)?.[1] ?? 0);
    // The client joins short pages, so each but the last is filled up with its first name.
    const names = pages[at]!;
    const filler = Array<string>(at + 1 < pages.length ? 1_000 - names.length : 0).fill(names[0]!);
    const objects = [...filler, ...names].map(
      (name) => `<Contents><Key>s/${name}</Key><Size>1</Size></Contents>`,
    );
    const next = `<IsTruncated>${at + 1 < pages.length}</IsTruncated><NextContinuationToken>${at + 1}</NextContinuationToken>`;
    response.end(`<ListBucketResult>${objects.join('')}${next}</ListBucketResult>`);
  });
  return servedBy(server);
}

test.each([
  [
    'has an object once that the server repeats',
    [
      ['a', 'b'],
      ['a', 'c'],
    ],
    'abc',
  ],
  ['looks past a later name in a page', [['a', 'x', 'b']], 'ab'],
  ['looks past a later name at the end of a page', [['a', 'x'], ['b']], 'ab'],
  ['is read to its end if it is not sorted', [['b', 'a'], ['x'], ['c']], 'abc'],
  ['that is sorted so far ends at a page of later names', [['a', 'b'], ['x'], ['c']], 'ab'],
])('a listing %s', async (_what, pages, names) => {
  const files = await (await listing(...pages)).list('s', { from: 'a', to: 'm' });
  expect(files.map(({ path }) => path).sort()).toEqual([...names].map((name) => `s/${name}`));
});
