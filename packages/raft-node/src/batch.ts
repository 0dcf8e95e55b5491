/**
 * The commands that a node proposes in one turn share one entry of the log:
 *
 *     version u8 | isOldest u8 | node u64 | incarnation u48 | sequence u48 | (length u32 | command)*
 *
 * Numbers are big endian. `system-state.ts` uses the header to apply each batch once.
 */
import { type Entry, EntryType, type NodeId } from '@quorate/raft';

/** The first byte of a batch. `control.ts` has the entries that begin with another. */
const VERSION = 1;
const HIGHEST_KNOWN_MARK = 2;
const HEADER_BYTES = 22;
const LENGTH_BYTES = 4;

export interface BatchHeader {
  readonly node: NodeId;
  /** Tells the node's starts apart. */
  readonly incarnation: number;
  /** Counts the batches of one start, from 1. */
  readonly sequence: number;
  /** Whether the node has stopped waiting for all earlier batches. */
  readonly isOldest: boolean;
}

/** Copies each command at once, so that the caller may reuse its buffer. */
export class BatchBuilder {
  #buffer = Buffer.allocUnsafe(4096);
  #length = HEADER_BYTES;

  get bytes(): number {
    return this.#length;
  }

  add(command: Uint8Array): void {
    const start = this.#length + LENGTH_BYTES;
    const end = start + command.length;
    if (end > this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], 2 * end);
    this.#buffer.writeUInt32BE(command.length, this.#length);
    this.#buffer.set(command, start);
    this.#length = end;
  }

  /** Returns the batch, and begins an empty one. */
  finish(header: BatchHeader): Buffer {
    const data = withHeader(this.#buffer.subarray(0, this.#length), header);
    this.#length = HEADER_BYTES;
    return data;
  }
}

/** Returns a copy, because raft may still hold the batch. */
export function withHeader(batch: Buffer, header: BatchHeader): Buffer {
  const data = Buffer.from(batch);
  data[0] = VERSION;
  data[1] = Number(header.isOldest);
  data.writeBigUInt64BE(header.node, 2);
  data.writeUIntBE(header.incarnation, 10, 6);
  data.writeUIntBE(header.sequence, 16, 6);
  return data;
}

/** Returns null for an entry that is no batch: a change of members or version, or an empty one. */
export function headerOf(entry: Entry): BatchHeader | null {
  if (entry.type !== EntryType.normal || entry.data.length === 0) return null;
  const data = asBuffer(entry.data);
  if (data[0]! > HIGHEST_KNOWN_MARK) throw new Error(`entry ${entry.index} was written by a newer release`);
  if (data[0] !== VERSION) return null;
  return {
    isOldest: data[1] === 1,
    node: data.readBigUInt64BE(2),
    incarnation: data.readUIntBE(10, 6),
    sequence: data.readUIntBE(16, 6),
  };
}

/** The commands of a batch, as views of its data. */
export function commandsOf(entry: Pick<Entry, 'data'>): Buffer[] {
  const data = asBuffer(entry.data);
  const commands: Buffer[] = [];
  for (let at = HEADER_BYTES; at < data.length;) {
    const start = at + LENGTH_BYTES;
    at = start + data.readUInt32BE(at);
    commands.push(data.subarray(start, at));
  }
  return commands;
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
