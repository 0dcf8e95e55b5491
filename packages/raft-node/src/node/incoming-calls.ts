/** The gRPC service that a node offers to the others. Its messages are raw bytes. */
import { Readable } from 'node:stream';
import {
  type Handler,
  type HandlerTable,
  Status,
  type StreamCall,
  type StreamListener,
} from '@quorate/grpc-server';
import type { Receiver } from '../transport.ts';
import { PULSE_MS } from './outgoing-call.ts';

/** Each message is a packet. */
export const PACKETS_PATH = '/quorate.RaftNode/Packets';
/** The first message is the stream's head, and the others are its content. */
export const STREAM_PATH = '/quorate.RaftNode/Stream';

export function handlersFor(receiver: Receiver): HandlerTable {
  return new Map<string, Handler>([
    [PACKETS_PATH, { kind: 'stream', open: (call: StreamCall) => receivePackets(call, receiver) }],
    [STREAM_PATH, { kind: 'stream', open: (call: StreamCall) => receiveStream(call, receiver) }],
  ]);
}

function receivePackets(call: StreamCall, receiver: Receiver): StreamListener {
  const end = startPulse(call);
  return { onMessage: (packet: Uint8Array) => receiver.onPacket(packet), onHalfClose: () => end() };
}

function receiveStream(call: StreamCall, receiver: Receiver): StreamListener {
  const end = startPulse(call);
  const content = new Readable({ objectMode: true, highWaterMark: 4, read: () => call.resume() });
  // The receiver may not be reading yet. It gets the error when it does.
  content.on('error', () => {});
  call.onCancel(() => content.destroy(new Error('the stream broke off')));
  let hasHead = false;
  return {
    onMessage(message: Uint8Array): void {
      if (hasHead) return void (content.push(message) || call.pause());
      hasHead = true;
      receiver.onStream(message, content).then(
        () => end(),
        (error: Error) => end(Status.ABORTED, error.message),
      );
    },
    onHalfClose: () =>
      void (hasHead ? content.push(null) : end(Status.INVALID_ARGUMENT, 'the stream is empty')),
  };
}

/** Returns the function that ends the call. */
function startPulse(call: StreamCall): StreamCall['end'] {
  const pulse = (): void => void (call.queuedBytes === 0 && call.write(new Uint8Array(0)));
  const timer = setInterval(pulse, PULSE_MS);
  call.onCancel(() => clearInterval(timer));
  pulse();
  return (status?: Status, message?: string): void => {
    clearInterval(timer);
    call.end(status, message);
  };
}
