/**
 * The CRC-32 of each row of a segment. LMDB has no checksums, and a damaged block would deny that its keys
 * exist.
 *
 *   checksums   4 bytes each: of the fences, of the filter (0 without one), and of every block
 */
import { crc32 } from '@node-rs/crc32';
import { corruption } from '../backend/backend.ts';
import { readUint32, writeUint32 } from '../format/revision.ts';
import { Part, type RowReader, readPart } from './rows.ts';

const CRC_BYTES = 4;
export const Slot = { fences: 0, filter: 1, firstBlock: 2 } as const;

export class ChecksumWriter {
  readonly #crcs = [0, 0];

  set(slot: number, bytes: Uint8Array): void {
    this.#crcs[slot] = crc32(bytes);
  }

  finish(): Uint8Array {
    const part = new Uint8Array(CRC_BYTES * this.#crcs.length);
    for (const [slot, crc] of this.#crcs.entries()) writeUint32(part, CRC_BYTES * slot, crc);
    return part;
  }
}

export function readChecksums(reader: RowReader, run: number, segment: number): Uint8Array {
  return readPart(reader, run, segment, Part.checksums);
}

/** Returns `bytes`. @throws BackendError if they do not match the checksum in `slot` */
export function verified(reader: RowReader, checksums: Uint8Array, slot: number, bytes: Uint8Array) {
  if (readUint32(checksums, CRC_BYTES * slot) === crc32(bytes)) return bytes;
  throw corruption(reader, 'a row of the index does not match its checksum');
}
