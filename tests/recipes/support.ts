import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import dns from 'dns-packet';
import { onTestFinished, vi } from 'vitest';

export const eventually = <T>(assertion: () => Promise<T> | T) =>
  vi.waitFor(assertion, { timeout: 90_000, interval: 50 });

/** @param line such as `POST /queues/jobs` */
export async function http<Body = Record<string, unknown>>(
  endpoint: string,
  line: string,
  body?: unknown,
  init: RequestInit = {},
) {
  const [method = '', path] = line.split(' ');
  const response = await fetch(`http://${endpoint}${path}`, {
    method,
    body: body === undefined ? null : JSON.stringify(body),
    ...init,
  });
  return { status: response.status, body: JSON.parse((await response.text()) || 'null') as Body };
}

export function resolverAt(port: number, timeout = 5_000): Resolver {
  const resolver = new Resolver({ timeout, tries: 1 });
  resolver.setServers([`127.0.0.1:${port}`]);
  return resolver;
}

/** Node's resolver does not show whether an answer is stale. @returns null for a stale one, or for none */
export async function currentSrvTargets(port: number, name: string): Promise<string[] | null> {
  const socket = connect({ host: '127.0.0.1', port, signal: AbortSignal.timeout(2_000) });
  const additionals = [{ type: 'OPT', name: '.' } as dns.OptAnswer];
  socket.end(dns.streamEncode({ questions: [{ name, type: 'SRV' }], additionals }));
  const bytes = Buffer.concat(await socket.toArray().catch(() => []));
  const response = bytes.length < 2 ? null : dns.streamDecode(bytes);
  const isStale = response?.additionals?.some((record) => record.type === 'OPT' && record.options.length > 0);
  if (!response?.answers?.length || isStale) return null;
  return response.answers.map((answer) => (answer as dns.SrvAnswer).data.target);
}

/** A target for health checks, closed with the test. It leaves a request unanswered if the status is null. */
export async function startTarget(statusOf: (path: string) => number | null = () => 200) {
  const server = createServer((request, response) => {
    const status = statusOf(request.url ?? '');
    if (status !== null) response.writeHead(status, { location: '/' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = () => server.close().closeAllConnections();
  const target = { port: (server.address() as AddressInfo).port, connections: 0, close };
  server.on('connection', () => target.connections++);
  onTestFinished(close);
  return target;
}
