/** Carries DNS messages over UDP, and over TCP with a two-byte length prefix (RFC 7766). */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, isIPv6, type Socket } from 'node:net';
import type { DnsListenUrl } from '../../config/registry.ts';
import type { Logger } from '../../env.ts';
import { type DnsResponder, MAX_QUERY_BYTES } from '../dns.ts';

const MAX_CONNECTIONS = 256;
/** For sending a whole query and reading its response, so that trickling bytes cannot hold a connection. */
const EXCHANGE_TIMEOUT_MS = 10_000;

/**
 * @param admits whether the process can afford the file descriptor of a new connection
 * @returns a function that closes the listener
 * @throws the error of binding
 */
export async function listenForDns(
  { protocol, host, port, ipv6Only }: DnsListenUrl & { readonly ipv6Only: boolean },
  responder: DnsResponder,
  log: Logger,
  admits: () => boolean,
): Promise<() => void> {
  const onError = (error: unknown) => log.log('debug', 'a DNS exchange failed', { error });
  if (protocol === 'udp') {
    const socket = createSocket(
      isIPv6(host) ? { type: 'udp6', ipv6Only } : { type: 'udp4' },
      (query, sender) => {
        responder
          .respond(query, 'udp')
          .then((response) => response && socket.send(response, sender.port, sender.address))
          .catch(onError);
      },
    );
    const listening = once(socket.on('error', onError), 'listening');
    socket.bind({ port, address: host, exclusive: true });
    await listening.catch((error: unknown) => {
      socket.close();
      throw error;
    });
    return () => socket.close();
  }
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    if (!admits()) {
      socket.destroy();
      return;
    }
    sockets.add(socket);
    socket.on('error', onError).on('close', () => sockets.delete(socket));
    serveConnection(socket, responder).catch(onError);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.on('error', onError).listen({ port, host, ipv6Only, exclusive: true }), 'listening');
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

async function serveConnection(socket: Socket, responder: DnsResponder): Promise<void> {
  const timer = setTimeout(() => socket.destroy(), EXCHANGE_TIMEOUT_MS);
  let pending = Buffer.alloc(0);
  try {
    for await (const chunk of socket) {
      pending = Buffer.concat([pending, chunk as Buffer]);
      while (pending.length >= 2 && !socket.destroyed) {
        const length = pending.readUInt16BE(0);
        if (length > MAX_QUERY_BYTES) return;
        if (pending.length < 2 + length) break;
        const response = await responder.respond(pending.subarray(2, 2 + length), 'tcp');
        if (response === null) return;
        pending = pending.subarray(2 + length);
        const framed = Buffer.concat([Uint8Array.of(response.length >> 8, response.length), response]);
        // Yields after each response, so that pipelined queries cannot monopolize the event loop.
        await new Promise((resolve) => socket.write(framed, () => setImmediate(resolve)));
        timer.refresh();
      }
    }
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}
