/** The difference between two values. */
import { changedLines, type Edit } from '@quorate/client/tools';
import { diffArrays } from 'diff';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { count } from '../lib/format.ts';
import { t } from '../lib/preferences.ts';
import { hexLines, indentJson, jsonObject, valueText } from '../lib/values.ts';

const MAX_SHOWN_LINES = 1000;

/** Null stands for a missing key. */
export function Diff({ before, after }: { before: Uint8Array | null; after: Uint8Array | null }): VNode {
  const edits = useMemo(() => editsBetween(before, after), [before, after]);
  if (edits.length === 0) return <p class="muted pad">{t('The value is the same.', '值没有变化。')}</p>;
  const left = edits.length - MAX_SHOWN_LINES;
  return (
    <div class="diff">
      {edits.slice(0, MAX_SHOWN_LINES).map((edit, at) => {
        if (edit === null)
          return (
            <div key={at} class="gap">
              ⋯
            </div>
          );
        const [sign, line] = edit;
        const Line = sign === '+' ? 'ins' : sign === '-' ? 'del' : 'div';
        return (
          <Line key={at} data-sign={sign}>
            {line}
          </Line>
        );
      })}
      {left > 0 && <div class="gap">{t(`${count(left)} more lines`, `还有 ${count(left)} 行`)}</div>}
    </div>
  );
}

function editsBetween(before: Uint8Array | null, after: Uint8Array | null): (Edit | null)[] {
  const compare = (linesOf: (value: Uint8Array) => string[]): (Edit | null)[] =>
    changedLines(before ? linesOf(before) : [], after ? linesOf(after) : [], compareLines);
  const texts = [before, after].filter((value) => value !== null).map(valueText);
  if (texts.includes(null)) return compare(hexLines);
  // JSON is often one long line, in which a change would be hard to find.
  const isJson = texts.every((text) => jsonObject(text!) !== null);
  const indented = isJson ? compare((value) => indentJson(valueText(value)!).split('\n')) : [];
  return indented.length > 0 ? indented : compare((value) => valueText(value)!.split('\n'));
}

function compareLines(removed: string[], added: string[]): Edit[] {
  return diffArrays(removed, added).flatMap((part) =>
    part.value.map((line): Edit => [part.added ? '+' : part.removed ? '-' : ' ', line]),
  );
}
