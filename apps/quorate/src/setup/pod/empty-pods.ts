/** How pods without data tell each other so, before one of them founds a cluster. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createServer as createSecureServer, get } from 'node:https';
import { isIP } from 'node:net';
import { type Place, type SetupFolder, urlOf } from '../folder.ts';
import { ASK_TIMEOUT_MS, hostAt, type PodSet } from './pod-set.ts';

/** An empty pod answers with this status on its peer port. A member never does. */
const EMPTY = 204;

function peerTls(folder: SetupFolder): { cert: string; key: string; ca: string } {
  return { ...folder.pki.read('peer'), ca: folder.pki.read('peer-ca').cert };
}

/** Tells the first pod that this one is empty, and the kubelet that it is alive but not ready. */
export async function answerWhileEmpty(
  folder: SetupFolder,
  place: Place,
  metricsPort: number,
): Promise<AsyncDisposable> {
  const servers: [Server, number][] = [
    [
      createSecureServer({ ...peerTls(folder), requestCert: true }, (_, response) =>
        response.writeHead(EMPTY).end(),
      ),
      place.peerPort,
    ],
    [
      createServer(({ url }, response) => response.writeHead(url === '/livez' ? 200 : 503).end()),
      metricsPort,
    ],
  ];
  // A name may stand for an address of either family, and without a host Node listens on both.
  const host = isIP(place.host) === 0 ? undefined : place.host;
  for (const [server, port] of servers) await once(server.listen(port, host), 'listening');
  return {
    async [Symbol.asyncDispose]() {
      // Members that dial the peer port may be in the middle of a handshake, which a close would wait for.
      for (const [server] of servers) server.close().closeAllConnections();
    },
  };
}

export async function isEmpty(folder: SetupFolder, set: PodSet, ordinal: number): Promise<boolean> {
  const options = { ...peerTls(folder), agent: false, signal: AbortSignal.timeout(ASK_TIMEOUT_MS) };
  const request = get(`${urlOf(hostAt(set, ordinal), set.peerPort)}/is-empty`, options).on('error', () => {});
  return once(request, 'response').then(
    ([response]) => response.resume().statusCode === EMPTY,
    () => false,
  );
}
