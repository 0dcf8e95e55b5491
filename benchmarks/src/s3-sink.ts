/**
 * Stands in for an S3 server on another machine: the member does all of its work, and this side almost none.
 * Objects are listed with their sizes, but their content is dropped.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Resolves with the variables that point a member at the sink. It does not keep the process alive. */
export async function startS3Sink(): Promise<Record<string, string>> {
  const sizes = new Map<string, number>();
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://sink');
    const key = decodeURIComponent(pathname).replace(/^\/[^/]*\/?/, '');
    request.resume().on('end', () => {
      if (request.method === 'PUT') sizes.set(key, Number(request.headers['content-length']));
      else if (request.method === 'DELETE') sizes.delete(key);
      else if (key === '') response.write(listing(sizes, searchParams));
      else response.statusCode = 404;
      response.end();
    });
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ACCESS_KEY_ID: 'any',
    AWS_SECRET_ACCESS_KEY: 'any',
  };
}

/** The answer to ListObjectsV2, in one page. */
function listing(sizes: ReadonlyMap<string, number>, query: URLSearchParams): string {
  const objects = [...sizes.keys()]
    .filter((key) => key.startsWith(query.get('prefix') ?? '') && key > (query.get('start-after') ?? ''))
    .sort()
    .map((key) => `<Contents><Key>${key}</Key><Size>${sizes.get(key)}</Size></Contents>`);
  return `<ListBucketResult><IsTruncated>false</IsTruncated>${objects.join('')}</ListBucketResult>`;
}
