/**
 * Looks for a text in one key and its value. A member does so for its clients, and a client does for etcd.
 */
import { toBytes, toText } from '../bytes.ts';

/** An excerpt has about this many characters on each side of the match. */
const CONTEXT_LENGTH = 40;

export function textPattern(text: string, matchCase: boolean): RegExp {
  return new RegExp(RegExp.escape(text), matchCase ? 'u' : 'iu');
}

/** The value's text around its first match. It is empty if only the key matches, and null if neither does. */
export function excerptOf(
  { key, value }: { readonly key: Uint8Array; readonly value: Uint8Array },
  pattern: RegExp,
): string | null {
  const found = value.length === 0 ? null : pattern.exec(toText(value));
  if (found === null) return pattern.test(toText(key)) ? '' : null;
  const { input, index, 0: text } = found;
  const excerpt = input.slice(Math.max(0, index - CONTEXT_LENGTH), index + text.length + CONTEXT_LENGTH);
  // A slice would keep the whole value alive, and may end within a character.
  return toText(toBytes(excerpt));
}
