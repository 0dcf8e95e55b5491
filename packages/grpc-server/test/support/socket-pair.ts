import { once } from 'node:events';
import * as net from 'node:net';
import * as tls from 'node:tls';
import { onTestFinished } from 'vitest';

export const SOCKET_KINDS = ['plain', 'TLS'] as const;

/** A pre-shared key needs no certificate. */
const psk = Buffer.alloc(32, 1);
const host = '127.0.0.1';

/** Both ends of a loopback connection that lasts until the test ends. The accepted one is paused. */
export async function socketPair(
  kind: (typeof SOCKET_KINDS)[number],
): Promise<[client: net.Socket, accepted: net.Socket]> {
  const isTls = kind === 'TLS';
  const server = isTls
    ? tls.createServer({ pskCallback: () => psk })
    : net.createServer({ pauseOnConnect: true });
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as net.AddressInfo;
  const client = isTls
    ? tls.connect({
        host,
        port,
        pskCallback: () => ({ psk, identity: 'test' }),
        checkServerIdentity: () => undefined,
      })
    : net.connect(port, host);
  const [accepted] = (await once(server, isTls ? 'secureConnection' : 'connection')) as [net.Socket];
  onTestFinished(() => {
    client.destroy();
    accepted.destroy();
    server.close();
  });
  return [client, accepted.pause()];
}
