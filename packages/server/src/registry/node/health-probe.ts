/** Runs one health check on its own connection. No redirect is followed and no response text is kept. */
import { connect, type Socket } from 'node:net';
import { hostPort } from '@quorate/client/recipes';
import { GrpcClient, Status } from '@quorate/grpc-server';
import { grpcStatusName, HealthCheckResponse_ServingStatus, services } from '@quorate/proto';
import { whenDialAllowed } from '../../tls/node/descriptor-reserve.ts';
import type { AddressProbe } from '../allowed-probe.ts';

const { Check } = services['grpc.health.v1.Health'];

/** As much as Node accepts for the head of an HTTP response. */
const MAX_RESPONSE_BYTES = 16 * 1024;

/**
 * Node's own reads are of 64 KiB, which would all be parsed before the budget is looked at. All probes share
 * this buffer, since each read is copied at once.
 */
const readBuffer = Buffer.allocUnsafeSlow(MAX_RESPONSE_BYTES);
/** Only the status counts, and small endpoints often get line ends wrong. */
const RESPONSE_HEAD = /^\s*HTTP\/\d\.\d +(\d{3})\b.*?\n\r?\n/s;
const SWITCHING_PROTOCOLS = 101;

type Done = (failure: string | null) => void;

export const probe: AddressProbe = async (address, port, check, signal, host = address) => {
  // Waiting is no verdict: a shortage of descriptors here says nothing about the instance.
  await whenDialAllowed(signal);
  if (signal.aborted) return 'timed out';
  const { promise, resolve: done } = Promise.withResolvers<string | null>();
  const socket = connectWithBudget(address, port, done);
  const abort = () => done('timed out');
  const timer = setTimeout(abort, check.timeoutMs);
  signal.addEventListener('abort', abort);
  socket.on('error', ({ code }: NodeJS.ErrnoException) => done(code ?? 'connection failed'));
  socket.once('connect', () => {
    if (check.type === 'http') probeHttp(socket, hostPort(host, port), check.path, done);
    else if (check.type === 'grpc') probeGrpc(socket, hostPort(host, port), check.service, done);
    else done(null);
  });
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
    socket.destroy();
  }
};

/** Without a budget, endless 1xx responses or HTTP/2 frames would keep the main thread busy. */
function connectWithBudget(host: string, port: number, done: Done): Socket {
  const callback = (length: number): boolean => {
    // Parsing comes first, so that a verdict stands however long the body after it is.
    socket.emit('data', Buffer.copyBytesFrom(readBuffer, 0, length));
    const hasBudget = socket.bytesRead < MAX_RESPONSE_BYTES;
    if (!hasBudget) done('response too long');
    return hasBudget;
  };
  const socket = connect({ host, port, onread: { buffer: readBuffer, callback } });
  return socket;
}

/**
 * Node's HTTP client would double the cost of a probe. The schema allows no space or line end in either text.
 */
function probeHttp(socket: Socket, host: string, path: string, done: Done): void {
  let text = '';
  socket.on('end', () => done('no HTTP response'));
  socket.on('data', (bytes: Buffer) => {
    text += bytes.toString('latin1');
    for (let head = RESPONSE_HEAD.exec(text); head !== null; head = RESPONSE_HEAD.exec(text)) {
      const status = Number(head[1]);
      if (status >= 200 || status < 100 || status === SWITCHING_PROTOCOLS)
        return done(status >= 200 && status < 300 ? null : `HTTP status ${status}`);
      text = text.slice(head[0].length);
    }
    if (!'HTTP/'.startsWith(text.trimStart().slice(0, 5))) done('no HTTP response');
  });
  socket.write(
    `GET ${path} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: quorate-health-check\r\nConnection: close\r\n\r\n`,
  );
}

function probeGrpc(socket: Socket, authority: string, service: string, done: Done): void {
  let isServing = false;
  const listener = {
    onMessage(message: Uint8Array) {
      try {
        isServing = Check.response.decode(message).status === HealthCheckResponse_ServingStatus.SERVING;
      } catch {
        done('malformed gRPC response');
      }
    },
    onEnd(status: Status) {
      if (status !== Status.OK) done(`gRPC status ${grpcStatusName(status)}`);
      else done(isServing ? null : 'not serving');
    },
  };
  const client = new GrpcClient(socket, { scheme: 'http', authority, maxMessageBytes: 1024 });
  client.call(Check.path, [], listener, Check.request.encode({ service }));
}
