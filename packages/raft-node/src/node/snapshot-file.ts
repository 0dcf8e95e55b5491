/**
 * The format of a snapshot file. Numbers are big endian.
 *
 *     record   length u32 | checksum u32 | bytes
 *
 * The first record is the node's own data, the following ones are the machine's content, and an empty one
 * marks the end. A checksum is the CRC-32 of all bytes so far. It is checked before its record is handed out,
 * so neither the machine nor a follower ever gets damaged bytes.
 */
import type { FileHandle } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { MAX_PACKET_BYTES } from '../transport.ts';

const HEADER_BYTES = 8;

export async function* encodeRecords(
  first: Uint8Array,
  content: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let checksum = 0;
  const record = (bytes: Uint8Array): Buffer => {
    if (bytes.length > 0) checksum = crc32(bytes, checksum);
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32BE(bytes.length, 0);
    header.writeUInt32BE(checksum, 4);
    return Buffer.concat([header, bytes]);
  };
  yield record(first);
  for await (const chunk of content) if (chunk.length > 0) yield record(chunk);
  yield record(new Uint8Array(0));
}

export async function* decodeRecords(file: FileHandle, path: string): AsyncGenerator<Buffer> {
  let checksum = 0;
  let offset = 0;
  const damaged = (): Error => new Error(`the snapshot ${path} is damaged near byte ${offset}`);
  const read = async (length: number): Promise<Buffer> => {
    if (length > MAX_PACKET_BYTES) throw damaged();
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, offset);
    if (bytesRead < length) throw damaged();
    offset += length;
    return buffer;
  };
  for (;;) {
    const header = await read(HEADER_BYTES);
    const bytes = await read(header.readUInt32BE(0));
    if (bytes.length > 0) checksum = crc32(bytes, checksum);
    if (header.readUInt32BE(4) !== checksum || (bytes.length === 0 && offset === HEADER_BYTES))
      throw damaged();
    if (bytes.length === 0) return;
    yield bytes;
  }
}
