/** The difference between two versions of a key: in the value, in its white space, or in the TTL. */
import { changedLines, type Edit } from '@quorate/client/tools';
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { count } from '../lib/format.ts';
import { t } from '../lib/preferences.ts';
import { hexLines, indentJson, jsonObject, valueText } from '../lib/values.ts';
import { ShowMore } from './parts.tsx';

export interface Version {
  readonly value: Uint8Array;
  /** 0 for none. A lease that has yet to be granted is `new`. */
  readonly lease: bigint | 'new';
}

const STEP = 1000;
const MARKS: Readonly<Record<string, string>> = { ' ': '·', '\t': '→', '\r': '\\r' };

/** Null stands for a missing key. */
export function Diff({ before, after }: { before: Version | null; after: Version | null }): VNode {
  const [from, to] = [before?.value ?? null, after?.value ?? null];
  const [edits, isSpaceOnly] = useMemo(
    () => [editsBetween(from, to), differOnlyInSpace(from, to)],
    [from, to],
  );
  const [limit, setLimit] = useState(STEP);
  const [removed, added] = ['-', '+'].map((sign) => count(edits.filter((edit) => edit?.[0] === sign).length));
  const notes = [
    edits.length === 0 && t('The value is the same.', '值没有变化。'),
    edits.length > 0 && isSpaceOnly && t('Only white space differs.', '仅空白字符不同。'),
    edits.length > limit &&
      t(`${removed} lines are removed, and ${added} added.`, `删除 ${removed} 行，新增 ${added} 行。`),
    after !== null && leaseChange(before?.lease ?? 0n, after.lease),
  ].filter((note) => note !== false);
  return (
    <div class="diff">
      {notes.length > 0 && <p>{notes.join(' ')}</p>}
      {edits.slice(0, limit).map((edit, at) => (
        <Line key={at} edit={edit} marked={isSpaceOnly ? /([ \t\r])/ : /(\r|[ \t]$)/} />
      ))}
      {edits.length > limit && <ShowMore onClick={() => setLimit(4 * limit)} />}
    </div>
  );
}

/** @param marked captures the white space that is made visible in a changed line */
function Line({ edit, marked }: { edit: Edit | null; marked: RegExp }): VNode {
  if (edit === null) return <div class="gap">⋯</div>;
  const [sign, line] = edit;
  if (sign === ' ') return <div data-sign={sign}>{line}</div>;
  const Changed = sign === '+' ? 'ins' : 'del';
  return (
    <Changed data-sign={sign}>
      {line
        .split(marked)
        .map((part, at) => (at % 2 === 1 ? MARKS[part] : part))
        .join('')}
    </Changed>
  );
}

function leaseChange(before: Version['lease'], after: Version['lease']): string | false {
  if (before === after) return false;
  if (after === 0n)
    return t('The TTL is removed, so the key no longer expires.', 'TTL 被移除，该键不再过期。');
  return before === 0n
    ? t('The key gets a TTL.', '该键获得 TTL。')
    : t('The key gets another TTL.', '该键的 TTL 被更换。');
}

function differOnlyInSpace(before: Uint8Array | null, after: Uint8Array | null): boolean {
  const [from, to] = [before, after].map((value) => value && valueText(value)?.replace(/\s+/g, ''));
  return typeof from === 'string' && from === to;
}

function editsBetween(before: Uint8Array | null, after: Uint8Array | null): (Edit | null)[] {
  const compare = (linesOf: (value: Uint8Array) => string[]): (Edit | null)[] =>
    changedLines(before ? linesOf(before) : [], after ? linesOf(after) : []);
  const texts = [before, after].filter((value) => value !== null).map(valueText);
  if (texts.includes(null)) return compare(hexLines);
  // JSON is often one long line, in which a change would be hard to find.
  const isJson = texts.every((text) => jsonObject(text!) !== null);
  const indented = isJson ? compare((value) => indentJson(valueText(value)!).split('\n')) : [];
  return indented.length > 0 ? indented : compare((value) => valueText(value)!.split('\n'));
}
