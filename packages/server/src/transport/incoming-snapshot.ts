/**
 * Buffers the chunks of an incoming snapshot until the member reads them.
 *
 * Each chunk that is read is acknowledged with a `taken` frame, which lets the sender continue. A sender that
 * ignores the window is paused by HTTP/2 flow control.
 */
import type { StreamCall } from '@quorate/grpc-server';
import { encodeFrames, type Frame, FrameKind, frame, numberFrame } from './frames.ts';
import type { SnapshotContent } from './network.ts';

type ChunkCallback = (error: Error | null, chunk: Uint8Array | null) => void;

export class IncomingSnapshot implements SnapshotContent {
  readonly #call: StreamCall;
  readonly #windowBytes: number;
  #chunks: Uint8Array[] = [];
  #bufferedBytes = 0;
  #takenBytes = 0;
  #reader: ChunkCallback | null = null;
  #complete = false;
  #closed = false;
  #error: Error | null = null;
  readonly #onFail: () => void;

  /** @param onFail called on the first `fail` */
  constructor(call: StreamCall, windowBytes: number, onFail: () => void = () => {}) {
    this.#call = call;
    this.#windowBytes = windowBytes;
    this.#onFail = onFail;
  }

  get isComplete(): boolean {
    return this.#complete;
  }

  /** Repeats the last acknowledgement while the member waits for a chunk: then only the link is slow. */
  get signOfLife(): Frame {
    return this.#reader === null ? frame(FrameKind.alive) : numberFrame(FrameKind.taken, this.#takenBytes);
  }

  add(chunk: Uint8Array): void {
    // After `close` the rest is discarded. The sender learns why from the outcome frame.
    if (this.#error !== null || this.#closed) return;
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    this.#deliver();
    if (this.#bufferedBytes >= this.#windowBytes) this.#call.pause();
  }

  complete(): void {
    this.#complete = true;
    this.#deliver();
  }

  /** Ends the transfer. The pending or next read gets `error`. */
  fail(error: Error): void {
    if (this.#error !== null) return;
    this.#error = error;
    this.#onFail();
    this.#chunks = [];
    this.#bufferedBytes = 0;
    this.#deliver();
  }

  next(done: ChunkCallback): void {
    if (this.#reader !== null) throw new Error('one chunk at a time');
    this.#reader = done;
    this.#deliver();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#reader = null;
    this.#chunks = [];
    this.#bufferedBytes = 0;
    this.#call.resume();
  }

  #deliver(): void {
    const reader = this.#reader;
    if (reader === null || this.#closed) return;
    if (this.#error !== null) {
      this.#reader = null;
      reader(this.#error, null);
      return;
    }
    const chunk = this.#chunks.shift();
    if (chunk !== undefined) {
      this.#reader = null;
      this.#bufferedBytes -= chunk.length;
      this.#takenBytes += chunk.length;
      this.#call.write(encodeFrames([numberFrame(FrameKind.taken, this.#takenBytes)]));
      if (this.#bufferedBytes < this.#windowBytes) this.#call.resume();
      reader(null, chunk);
    } else if (this.#complete) {
      this.#reader = null;
      reader(null, null);
    }
  }
}
