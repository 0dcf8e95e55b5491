/** Draws a table with centred upper-case headers and right-aligned cells. */
import type { Paint } from './terminal.ts';

export interface Table {
  readonly header: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** So many columns at the left are aligned to the left. */
  readonly textColumns?: number;
}

export function drawTable({ header, rows, textColumns = 0 }: Table): string {
  const titles = header.map((title) => title.replaceAll('_', ' ').toUpperCase());
  const widths = titles.map((title, i) =>
    rows.reduce((width, row) => Math.max(width, row[i]?.length ?? 0), title.length),
  );
  const rule = ([left, between, right]: readonly [string, string, string]): string =>
    `${left}${widths.map((width) => '─'.repeat(width + 2)).join(between)}${right}\n`;
  const line = (
    cells: readonly string[],
    pad: (cell: string, width: number, column: number) => string,
  ): string => `│${cells.map((cell, i) => ` ${pad(cell, widths[i] ?? 0, i)} `).join('│')}│\n`;
  const centred = (cell: string, width: number): string =>
    cell.padStart(cell.length + Math.floor((width - cell.length) / 2)).padEnd(width);
  const aligned = (cell: string, width: number, column: number): string =>
    column < textColumns ? cell.padEnd(width) : cell.padStart(width);
  const body = rows.map((row) => line(row, aligned)).join('');
  const divider = rows.length === 0 ? '' : rule(['├', '┼', '┤']);
  return rule(['┌', '┬', '┐']) + line(titles, centred) + divider + body + rule(['└', '┴', '┘']);
}

/** So that tables below each other line up. */
const MIN_COLUMN_WIDTH = 9;

/** Columns of numbers without rules. The last one holds names, which may have any length. */
export function drawColumns(
  header: readonly string[],
  rows: readonly (readonly string[])[],
  paint: Paint,
): string {
  const widths = header.map((_, i) =>
    Math.max(MIN_COLUMN_WIDTH, ...[header, ...rows].map((row) => row[i]!.length)),
  );
  const line = (cells: readonly string[]): string =>
    cells.map((cell, i) => (i < cells.length - 1 ? cell.padStart(widths[i]!) : cell)).join('  ');
  return `${[paint('bold', line(header).trimEnd()), ...rows.map(line)].join('\n')}\n`;
}
