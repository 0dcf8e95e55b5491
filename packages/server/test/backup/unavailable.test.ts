/** A restore and a verification through an S3 server that fails. It is a mock that serves a directory. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { verifyBackup } from '@quorate/offline';
import { expect, onTestFinished, test } from 'vitest';
import type { Rig } from './rig.ts';
import { revision, withSegments } from './scenarios.ts';

const errorDocument = (code: string) => `<Error><Code>${code}</Code><Message>Not now.</Message></Error>`;

/**
 * The last segment is alone on the listing's second page. `fail` may answer a request in the server's place.
 */
async function serve(rig: Rig, fail: (url: string, response: ServerResponse) => unknown) {
  const last = (await rig.stream()).segments.at(-1)!.path;
  const files = await rig.storage.list();
  const server = createServer(async ({ url = '' }, response) => {
    if (fail(url, response)) return;
    if (!url.includes('list-type'))
      return response.end(await rig.storage.get(/bucket\/(.*)\?/.exec(url)![1]!));
    const isFirst = !url.includes('continuation-token');
    const objects = files
      .filter(({ path }) => (path !== last) === isFirst)
      .map(({ path, bytes }) => `<Contents><Key>${path}</Key><Size>${bytes}</Size></Contents>`);
    const next = `<IsTruncated>${isFirst}</IsTruncated><NextContinuationToken>2</NextContinuationToken>`;
    return response.end(`<ListBucketResult>${objects.join('')}${next}</ListBucketResult>`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const environment = {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'user',
    AWS_SECRET_ACCESS_KEY: 'password',
    AWS_MAX_ATTEMPTS: '1',
  };
  return { location: 's3://bucket', stream: '', environment };
}

test('storage that is unavailable gives neither an older state, nor a report of damage', async () => {
  const rig = await withSegments(3);
  await rig.stop();
  const last = (await rig.stream()).segments.at(-1)!.path;
  const sound = await serve(rig, () => false);
  expect((await rig.restore({ kind: 'latest' }, sound)).revision).toBe(4);

  for (const [request, status, code] of [
    ['continuation-token', 200, 'InternalError'],
    [last, 503, 'SlowDown'],
    [last, 500, 'InternalError'],
    [last, 200, 'InternalError'],
  ] as const) {
    const source = await serve(
      rig,
      (url, response) => url.includes(request) && response.writeHead(status).end(errorDocument(code)),
    );
    for (const attempt of [
      () => rig.restore({ kind: 'latest' }, source),
      () => rig.restore(revision(3), source),
      () => verifyBackup(source),
    ]) {
      const outcome = await attempt().then(() => 'succeeded', String);
      expect(outcome).toContain(`${code}: Not now.`);
      expect(outcome).not.toMatch(/damaged|missing|--to-revision/);
    }
  }
  expect(rig.warnings).toEqual([]);
});
