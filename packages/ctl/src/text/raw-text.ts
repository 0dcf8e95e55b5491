/**
 * Lossless conversion between bytes and strings, for arguments and input lines.
 *
 * Keys and values are arbitrary bytes, but Node replaces invalid UTF-8 in arguments. Here each invalid byte
 * is mapped to the lone surrogate U+DC00 + byte and back, like Python's "surrogateescape".
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';

/** In Latin-1 text: a byte above ASCII, with the continuation bytes that it calls for if they are there. */
const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;

export function decodeRaw(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(buffer)) return buffer.toString();
  return buffer.toString('latin1').replace(SEQUENCE, ({ length }, at: number) => {
    if (length === 1) return escapeByte(buffer[at]!);
    const sequence = buffer.subarray(at, at + length);
    return isUtf8(sequence) ? sequence.toString() : Array.from(sequence, escapeByte).join('');
  });
}

function escapeByte(byte: number): string {
  return String.fromCharCode(0xdc00 + byte);
}

/** The invalid byte that `char` stands for; null if it is an ordinary character. */
export function unescapeByte(char: string): number | null {
  const code = char.codePointAt(0)!;
  return code >= 0xdc80 && code <= 0xdcff ? code - 0xdc00 : null;
}

export function encodeRaw(text: string): Uint8Array {
  if (!/[\udc80-\udcff]/.test(text)) return Buffer.from(text, 'utf8');
  const parts: Buffer[] = [];
  for (const char of text) {
    const byte = unescapeByte(char);
    parts.push(byte === null ? Buffer.from(char, 'utf8') : Buffer.of(byte));
  }
  return Buffer.concat(parts);
}

/** Re-reads the process's arguments from /proc if Node replaced invalid UTF-8 in them. */
export function rawArguments(words: readonly string[]): string[] {
  if (!words.some((word) => word.includes('\ufffd'))) return [...words];
  try {
    const all = readFileSync('/proc/self/cmdline').toString('latin1').split('\0').slice(0, -1);
    const own = all.slice(all.length - words.length).map((word) => decodeRaw(Buffer.from(word, 'latin1')));
    return own.length === words.length ? own : [...words];
  } catch {
    // Without /proc the original bytes cannot be recovered.
    return [...words];
  }
}
