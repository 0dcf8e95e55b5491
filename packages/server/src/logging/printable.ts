/** Makes clients' keys and names fit for a log, which somebody will read in a terminal. */

import { isUtf8 } from 'node:buffer';

/** JSON leaves some of these as they are: DEL, the C1 controls, and changes of the text's direction. */
const UNPRINTABLE = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]|\\/gu;
const MAX_BYTES = 1_024;

/**
 * What is not printable, and a backslash, become escapes such as `\x1b`. So does every byte above ASCII if
 * the whole is not UTF-8. A long one is cut, and ends with `...`.
 */
export function printable(name: string | Uint8Array): string {
  const whole = typeof name === 'string' ? Buffer.from(name) : name;
  let end = Math.min(whole.length, MAX_BYTES);
  // A character is not cut in two.
  while (end < whole.length && end > MAX_BYTES - 3 && (whole[end]! & 0xc0) === 0x80) end--;
  const bytes = Buffer.from(whole.buffer, whole.byteOffset, end);
  const text = isUtf8(bytes)
    ? bytes.toString().replace(UNPRINTABLE, (char) => escaped(Buffer.from(char)))
    : bytes.toString('latin1').replace(/[^ -~]|\\/g, (char) => escaped(Buffer.from(char, 'latin1')));
  return end < whole.length ? `${text}...` : text;
}

function escaped(bytes: Buffer): string {
  return bytes.toString('hex').replace(/../g, '\\x$&');
}
