/**
 * A server that does only what cannot be avoided, to show what Node, the kernel, the disk and the generator
 * allow. It splits frames and sends prepared answers. Writes wait for one fdatasync per turn of the event
 * loop.
 *
 * It has no store, consensus, header decoding or flow control, and tells requests apart by their size. So it
 * serves only the Go generator's puts, transactions, gets and ranges.
 *
 *     node null-server.ts FOLDER [CERT KEY]     prints its port and, given a certificate, its TLS port
 */
import { constants } from 'node:crypto';
import { once } from 'node:events';
import { fdatasyncSync, openSync, readFileSync, writeSync, writevSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { RangeResponse } from '@quorate/proto';
import { handshake } from '../../packages/server/src/tls/handshake.ts';
import { type FrameListener, FrameReader } from './load/frame-reader.ts';
import {
  ACK,
  END_HEADERS,
  END_STREAM,
  FRAME_HEAD_BYTES,
  FrameType,
  frame,
  MAX_FRAME_BYTES,
  OUR_WINDOW_BYTES,
  opening,
  uint32,
} from './load/frames.ts';

const PREFACE_BYTES = 24;
/** Sizes of requests with one key and with two. Anything longer carries a value. */
const MAX_GET_BYTES = 30;
const MAX_RANGE_BYTES = 60;
/** Go's client sends another PING as soon as one is acknowledged. */
const PING_DELAY_MS = 20;
const LOG_BYTES = 16 * 1024 * 1024;
const PAGE_BYTES = 4096;

/** HPACK blocks. The first answer on a connection fills the dynamic table, and later ones refer to it. */
const FIRST_BLOCKS = ['\x88\x5f\x10application/grpc', '\x40\x0bgrpc-status\x010'] as const;
const LATER_BLOCKS = ['\x88\xbf', '\xbe'] as const;

/** The frames of an answer with this many keys. Without keys it is also a valid answer to a write. */
function answerFrames(keys: number, [headers, trailers]: readonly [string, string]): Buffer {
  const kv = {
    key: Buffer.alloc(14),
    value: Buffer.alloc(256),
    createRevision: 500,
    modRevision: 500,
    version: 1,
  };
  const message = RangeResponse.encode({
    header: { revision: 1_000 },
    kvs: Array(keys).fill(kv),
    count: keys,
  });
  const body = Buffer.concat([Buffer.of(0), uint32(message.length), message]);
  const frames = [frame(FrameType.HEADERS, END_HEADERS, 0, Buffer.from(headers, 'latin1'))];
  for (let at = 0; at < body.length; at += MAX_FRAME_BYTES) {
    frames.push(frame(FrameType.DATA, 0, 0, body.subarray(at, at + MAX_FRAME_BYTES)));
  }
  frames.push(frame(FrameType.HEADERS, END_HEADERS | END_STREAM, 0, Buffer.from(trailers, 'latin1')));
  return Buffer.concat(frames);
}

const answers = new Map([0, 1, 100].map((keys) => [keys, answerFrames(keys, LATER_BLOCKS)]));

// Overwriting a prepared file spares the sync any change of metadata.
const log = openSync(join(process.argv[2] as string, 'log'), 'w');
const page = Buffer.alloc(PAGE_BYTES);
for (let at = 0; at < LOG_BYTES; at += PAGE_BYTES) writeSync(log, page);
fdatasyncSync(log);
let logOffset = 0;
const unlogged: Buffer[] = [];
const waiting = new Set<Connection>();

function endTurn(): void {
  if (unlogged.length > 0) {
    logOffset = (logOffset + writevSync(log, unlogged.splice(0), logOffset)) % LOG_BYTES;
    fdatasyncSync(log);
  }
  for (const connection of waiting) connection.flush();
  waiting.clear();
}

class Connection implements FrameListener {
  readonly #socket: Socket;
  /** Request bytes so far, of the streams whose request has not ended. */
  readonly #partial = new Map<number, number>();
  #output = Buffer.alloc(0);
  #outputBytes = 0;
  #hasAnswered = false;
  #hasValue = false;

  constructor(socket: Socket) {
    this.#socket = socket;
    const reader = new FrameReader(this);
    let received = 0;
    let granted = 0;
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      this.#hasValue = false;
      reader.push(received < PREFACE_BYTES ? chunk.subarray(PREFACE_BYTES - received) : chunk);
      if (this.#hasValue) unlogged.push(chunk);
      received += chunk.length;
      if (received - granted < OUR_WINDOW_BYTES / 2) return;
      this.#send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(received - granted)), 0);
      granted = received;
    });
    socket.write(opening().subarray(PREFACE_BYTES));
  }

  onFrame(type: number, flags: number, _: number, payload: Buffer): void {
    if (flags & ACK) return;
    if (type === FrameType.PING) {
      const acknowledgement = frame(type, ACK, 0, payload);
      setTimeout(() => this.#send(acknowledgement, 0), PING_DELAY_MS);
    }
    if (type === FrameType.SETTINGS) this.#send(frame(type, ACK, 0, Buffer.of()), 0);
  }

  onData(streamId: number, flags: number, _: Buffer, start: number, end: number, last: boolean): void {
    const bytes = (this.#partial.get(streamId) ?? 0) + end - start;
    this.#hasValue ||= bytes > MAX_RANGE_BYTES;
    if (!last || !(flags & END_STREAM)) {
      this.#partial.set(streamId, bytes);
      return;
    }
    this.#partial.delete(streamId);
    const keys = bytes <= MAX_GET_BYTES ? 1 : bytes <= MAX_RANGE_BYTES ? 100 : 0;
    this.#send(this.#hasAnswered ? answers.get(keys)! : answerFrames(keys, FIRST_BLOCKS), streamId);
    this.#hasAnswered = true;
  }

  flush(): void {
    this.#socket.write(this.#output.subarray(0, this.#outputBytes));
    this.#outputBytes = 0;
    if (this.#socket.writableLength > 0) this.#output = Buffer.allocUnsafe(this.#output.length);
  }

  #send(frames: Buffer, streamId: number): void {
    const needed = this.#outputBytes + frames.length;
    if (needed > this.#output.length) this.#output = Buffer.concat([this.#output], 2 * needed);
    const output = this.#output;
    let at = this.#outputBytes;
    output.set(frames, at);
    this.#outputBytes += frames.length;
    for (; at < this.#outputBytes; at += FRAME_HEAD_BYTES + output.readUIntBE(at, 3)) {
      output.writeUInt32BE(streamId, at + 5);
    }
    if (waiting.size === 0) setImmediate(endTurn);
    waiting.add(this);
  }
}

async function listen(accept: (socket: Socket) => void): Promise<number> {
  const server = createServer({ noDelay: true }, accept).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const ports = [await listen((socket) => new Connection(socket))];
const [cert, key] = process.argv.slice(3).map((file) => readFileSync(file));
if (cert !== undefined) {
  const context = createSecureContext({ cert, key, secureOptions: constants.SSL_OP_NO_TICKET });
  // The member's own handshake, because it needs less memory than `tls.Server`.
  const secure = async (raw: Socket) => {
    const socket = await handshake(raw, context, false);
    if (socket !== null) new Connection(socket);
  };
  ports.push(await listen((raw) => raw.once('readable', () => secure(raw))));
}
console.log(ports.join(' '));
