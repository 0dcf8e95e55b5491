/** An exported snapshot, which has the format of a node's own (`snapshot-file.ts`). */
import { open } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { removeUnfinished, writeDurably } from './durable-file.ts';
import { decodeRecords, encodeRecords } from './snapshot-file.ts';

export function checkDestination(destination: string | Writable): void {
  const isUsable = typeof destination === 'string' ? destination !== '' : destination?.writable === true;
  if (!isUsable) throw new TypeError('a snapshot is exported to the path of a file, or to a writable stream');
}

export async function writeExport(
  destination: string | Writable,
  data: Uint8Array,
  content: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const records = encodeRecords(data, content);
  if (typeof destination !== 'string') return pipeline(records, destination, { signal });
  // A leftover that cannot be deleted is no reason to go without a backup.
  await removeUnfinished(destination).catch(() => {});
  await writeDurably(destination, records, signal);
}

/** Lends the node's own record and the machine's content, once the whole file has passed its checksums. */
export async function readExport<Value>(
  path: string,
  use: (data: Buffer, content: AsyncIterable<Uint8Array>) => Promise<Value>,
): Promise<Value> {
  await using file = await open(path, 'r');
  try {
    for await (const _ of decodeRecords(file, path));
  } catch (cause) {
    throw new Error(`${path} is damaged, cut short, or no file of \`exportSnapshot\``, { cause });
  }
  const records = decodeRecords(file, path);
  return await use((await records.next()).value as Buffer, records);
}
