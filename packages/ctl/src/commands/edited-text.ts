/** Takes out of a saved file what the editor has added on its own. */

const BYTE_ORDER_MARK = '\uFEFF';

type LineEnds = 'none' | 'lf' | 'crlf' | 'mixed';

function lineEndsOf(text: string): LineEnds {
  const [hasCrlf, hasLf] = [text.includes('\r\n'), /(?<!\r)\n/.test(text)];
  if (hasCrlf) return hasLf ? 'mixed' : 'crlf';
  return hasLf ? 'lf' : 'none';
}

/** The saved text with the byte order mark, the line ends and the last newline that the value had. */
export function inFormOf(before: string, saved: string): string {
  let text = (before.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '') + saved.replace(/^\uFEFF/, '');
  // Most editors end the last line, which would change a value such as a password.
  if (!before.endsWith('\n')) text = text.replace(before.endsWith('\r') ? /\n$/ : /\r?\n$/, '');
  const lineEnds = lineEndsOf(before);
  return lineEnds === 'mixed' ? text : text.replace(/\r?\n/g, lineEnds === 'crlf' ? '\r\n' : '\n');
}

/** Why the user may not want to save `after`, or null. */
export function doubtAbout(before: string, after: string): string | null {
  if (lineEndsOf(before) === 'mixed' && lineEndsOf(after) !== 'mixed')
    return 'The value had both LF and CRLF line ends, and now it does not';
  // A number or a word such as `true` is probably not meant as JSON.
  const fault = /^\s*[[{"]/.test(before) && jsonFault(before) === null ? jsonFault(after) : null;
  return fault && `The value was valid JSON, and now it is not: ${fault}`;
}

function jsonFault(text: string): string | null {
  try {
    JSON.parse(text.replace(/^\uFEFF/, ''));
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}
