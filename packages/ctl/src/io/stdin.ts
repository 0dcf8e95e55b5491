/** Standard input: all of it, or line by line. */
import { decodeRaw } from '../text/raw-text.ts';
import type { Io } from './io.ts';

/** Yields lines without their newline. An unterminated last line is dropped because it may be truncated. */
export async function* readLines(stream: NodeJS.ReadableStream): AsyncGenerator<string, void, void> {
  // Chunks of the current line, concatenated only once it is complete.
  let parts: Buffer[] = [];
  for await (const chunk of stream) {
    let rest = Buffer.from(chunk as Buffer);
    for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
      const line = decodeRaw(Buffer.concat([...parts, rest.subarray(0, end)]));
      parts = [];
      rest = rest.subarray(end + 1);
      yield line;
    }
    if (rest.length > 0) parts.push(rest);
  }
}

/** Reads up to the next LF or CRLF, or to the end of input, and leaves the rest in the stream. */
export function readLine(stream: NodeJS.ReadableStream): Promise<string> {
  if (!stream.readable) return Promise.resolve('');
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = [];
    const finish = (): void => {
      stream.off('readable', read).off('end', finish).off('error', reject);
      resolve(decodeRaw(Buffer.concat(parts)).replace(/\r$/, ''));
    };
    const read = (): void => {
      for (let chunk = stream.read(); chunk !== null; chunk = stream.read()) {
        const bytes = Buffer.from(chunk);
        const end = bytes.indexOf(10);
        parts.push(end < 0 ? bytes : bytes.subarray(0, end));
        if (end < 0) continue;
        finish();
        if (end + 1 < bytes.length) stream.unshift(bytes.subarray(end + 1));
        return;
      }
    };
    stream.on('readable', read).on('end', finish).on('error', reject);
    // No new event announces what an earlier call put back.
    read();
  });
}

/** Asks on standard error. Any answer but yes is a no. */
export async function isConfirmed(io: Io, question: string): Promise<boolean> {
  io.stderr(`${question} [y/N] `);
  return /^y(es)?$/i.test((await readLine(io.stdin)).trim());
}
