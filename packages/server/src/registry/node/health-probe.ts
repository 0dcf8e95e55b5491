/** Runs one health check on its own connection. No redirect is followed and no response text is kept. */
import { get, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { hostPort } from '@quorate/client/recipes';
import { GrpcClient, Status } from '@quorate/grpc-server';
import { grpcStatusName, HealthCheckResponse_ServingStatus, services } from '@quorate/proto';
import { whenDialAllowed } from '../../runtime/node/descriptor-reserve.ts';
import type { AddressProbe } from '../allowed-probe.ts';

const { Check } = services['grpc.health.v1.Health'];

/** As much as Node accepts for the head of an HTTP response. */
const MAX_RESPONSE_BYTES = 16 * 1024;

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
  // Node's own reads are of 64 KiB, which would all be parsed before the budget is looked at.
  const buffer = Buffer.allocUnsafe(MAX_RESPONSE_BYTES);
  const callback = (length: number): boolean => {
    // Parsing comes first, so that a verdict stands however long the body after it is.
    socket.emit('data', Buffer.copyBytesFrom(buffer, 0, length));
    const hasBudget = socket.bytesRead < MAX_RESPONSE_BYTES;
    if (!hasBudget) done('response too long');
    return hasBudget;
  };
  const socket = connect({ host, port, onread: { buffer, callback } });
  return socket;
}

function probeHttp(socket: Socket, host: string, path: string, done: Done): void {
  const headers = { host, 'user-agent': 'quorate-health-check' };
  // Only the status counts, and small endpoints often get line ends or lengths wrong.
  const judge = ({ statusCode = 0 }: IncomingMessage): void =>
    done(statusCode >= 200 && statusCode < 300 ? null : `HTTP status ${statusCode}`);
  get({ createConnection: () => socket, path, headers, insecureHTTPParser: true }, judge)
    .on('upgrade', judge)
    .on('error', () => done('no HTTP response'));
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
