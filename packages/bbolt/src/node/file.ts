/** Real files, for reading and for writing. */
import { closeSync, fstatSync, fsyncSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';
import { withReadAhead } from '../read-ahead.ts';
import type { BoltSource } from '../source.ts';
import type { BoltSink } from '../writer.ts';

/** Once a descriptor is closed, its number may stand for another file. */
class Descriptor {
  #number: number | null;

  constructor(number: number) {
    this.#number = number;
  }

  get number(): number {
    if (this.#number === null) throw new Error('the file is closed');
    return this.#number;
  }

  close(): void {
    const number = this.#number;
    this.#number = null;
    if (number !== null) closeSync(number);
  }
}

export interface BoltFileHandle extends Required<BoltSource> {
  close(): void;
}

/**
 * Opens `path` for reading.
 * @param sizeBytes how much of it is the database, when something else follows; default: all of it
 * @throws the system's error
 */
export function openFile(path: string, sizeBytes?: number): BoltFileHandle {
  const file = new Descriptor(openSync(path, 'r'));
  const size = Math.min(fstatSync(file.number).size, sizeBytes ?? Number.POSITIVE_INFINITY);
  const readerOf = (bufferOf: (bytes: number) => ArrayBufferLike): BoltSource['read'] =>
    withReadAhead((offset, length) => {
      const wanted = Math.max(0, Math.min(length, size - offset));
      // Views of a `Buffer` cost several times as much.
      const bytes = new Uint8Array(bufferOf(wanted), 0, wanted);
      let filled = 0;
      while (filled < wanted) {
        const count = readSync(file.number, bytes, filled, wanted - filled, offset + filled);
        if (count === 0) return bytes.subarray(0, filled);
        filled += count;
      }
      return bytes;
    });
  return {
    size,
    read: readerOf((bytes) => Buffer.allocUnsafeSlow(bytes).buffer),
    createBorrower() {
      let buffer = new ArrayBuffer(0);
      return readerOf((bytes) => {
        if (bytes > buffer.byteLength) buffer = new ArrayBuffer(bytes);
        return buffer;
      });
    },
    close: () => file.close(),
  };
}

export interface BoltFileSink extends BoltSink {
  /** Makes what was written durable. */
  sync(): void;
  close(): void;
}

/** A new file of mode 0600. @throws the system's error, also when the name exists */
export function createFile(path: string): BoltFileSink {
  const file = new Descriptor(openSync(path, 'wx', 0o600));
  return {
    write(bytes, offset) {
      let written = 0;
      while (written < bytes.length)
        written += writeSync(file.number, bytes, written, bytes.length - written, offset + written);
    },
    truncate: (size) => ftruncateSync(file.number, size),
    sync: () => fsyncSync(file.number),
    close: () => file.close(),
  };
}
