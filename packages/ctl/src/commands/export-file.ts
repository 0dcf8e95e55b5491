/** Reads a file that `export` has written. */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { type ExportedKey, parseExportLine } from '@quorate/client/tools';
import { CommandError, ExitCode } from '../exit.ts';

/**
 * @param name stands for the file in messages
 * @throws CommandError that names the first bad line
 */
export async function* readExportFile(path: string, name: string): AsyncGenerator<ExportedKey, void, void> {
  // Latin-1 keeps the bytes, so that invalid UTF-8 is noticed instead of being replaced.
  const input = createReadStream(path, 'latin1');
  let number = 0;
  try {
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
      number++;
      let exported: ExportedKey | null;
      try {
        exported = parseExportLine(Buffer.from(line, 'latin1'), number);
      } catch (error) {
        throw new CommandError(
          ExitCode.INVALID_INPUT,
          `${name}, line ${number}: ${(error as Error).message}`,
        );
      }
      if (exported !== null) yield exported;
    }
  } finally {
    input.destroy();
  }
}
