/** Looks for a text in one page of keys. A member does so for its clients, and a client does so for etcd. */
import { toText } from '../bytes.ts';

/** An excerpt has about this many characters on each side of the match. */
const CONTEXT_LENGTH = 40;

export function textPattern(text: string, matchCase: boolean): RegExp {
  return new RegExp(RegExp.escape(text), matchCase ? 'u' : 'iu');
}

/**
 * Adds the records that match to `matches`, until that has `limit` of them.
 * @returns how many records it has looked at
 */
export function searchPage<Record extends { readonly key: Uint8Array; readonly value: Uint8Array }>(
  records: readonly Record[],
  pattern: RegExp,
  matches: { record: Record; excerpt: string }[],
  limit: number,
): number {
  let scanned = 0;
  for (; scanned < records.length && matches.length < limit; scanned++) {
    const record = records[scanned]!;
    const { value } = record;
    const found = value.length === 0 ? null : pattern.exec(toText(value));
    if (found !== null) matches.push({ record, excerpt: excerptOf(found) });
    else if (pattern.test(toText(record.key))) matches.push({ record, excerpt: '' });
  }
  return scanned;
}

function excerptOf({ input, index, 0: text }: RegExpExecArray): string {
  return input
    .slice(Math.max(0, index - CONTEXT_LENGTH), index + text.length + CONTEXT_LENGTH)
    .toWellFormed();
}
