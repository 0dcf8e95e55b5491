/**
 * Looks for a text in one key and its value. A member does so for its clients, and a client does for etcd.
 */
import { toBytes, toText } from '../base/bytes.ts';

/** An excerpt has about this many characters on each side of the match. */
const CONTEXT_LENGTH = 40;

/**
 * Gives the value's text around its first match. That is empty if only the key matches, and null for none.
 */
export type Matcher = (record: { readonly key: Uint8Array; readonly value: Uint8Array }) => string | null;

/** It uses `indexOf`, because a regular expression can take the product of both lengths to fail. */
export function matcherOf(text: string, matchCase: boolean): Matcher {
  const fold = matchCase ? (same: string): string => same : foldCase;
  const wanted = fold(text);
  return ({ key, value }) => {
    const input = toText(value);
    const index = input === '' ? -1 : fold(input).indexOf(wanted);
    if (index < 0) return fold(toText(key)).includes(wanted) ? '' : null;
    const excerpt = input.slice(Math.max(0, index - CONTEXT_LENGTH), index + text.length + CONTEXT_LENGTH);
    // A slice would keep the whole value alive, and may end within a character.
    return toText(toBytes(excerpt));
  };
}

/** Lower case of the same length. Only a dotted I would grow, and only a sigma depends on its place. */
function foldCase(text: string): string {
  return text.replaceAll('İ', 'i').toLowerCase().replaceAll('ς', 'σ');
}
