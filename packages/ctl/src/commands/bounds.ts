/** What `quota` and `limit` share: their flags, their tables, and what they say against etcd. */
import { type Client, isUnsupported } from '@quorate/client/core';
import { parseSizeBytes, ValueError } from '@quorate/go-compat/flags';
import type { FlagValues } from '../args/flags.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import type { Json } from '../output/json.ts';
import { checkFormat } from '../output/report.ts';
import { drawTable, type Table } from '../output/table.ts';
import { formatBytes } from '../text/go-values.ts';

export function countFlag(flags: FlagValues, name: string): number {
  const count = Number(flags.int(name));
  if (count < 0 || !Number.isSafeInteger(count)) throw badArgs(`--${name} is out of range`);
  return count;
}

/** `1GB` is a power of ten, and `1GiB` one of two. */
export function sizeFlag(flags: FlagValues, name: string): number {
  const text = flags.string(name);
  try {
    const bytes = Number(parseSizeBytes(text));
    if (Number.isSafeInteger(bytes)) return bytes;
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
  }
  throw badArgs(`--${name} must be a size such as 500MB or 1GiB, got ${JSON.stringify(text)}`);
}

export function sizeText(bytes: number): string {
  return formatBytes(BigInt(bytes));
}

/** @param missing what etcd does not have */
export async function onQuorate<T>(
  context: Context,
  missing: string,
  work: (client: Client) => Promise<T>,
  release = '0.2',
): Promise<T> {
  checkFormat(context.globals.string('write-out'), ['simple', 'json', 'table']);
  try {
    return await work(await context.quickClient());
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    throw new CommandError(
      ExitCode.ERROR,
      `this server has no ${missing}: they need Quorate ${release} or later`,
    );
  }
}

/** The format `simple` has the table too, unless it has no rows. */
export function printTable(context: Context, table: Table, json: Json): void {
  context.print({
    simple: () => (table.rows.length === 0 ? [] : [drawTable(table)]),
    json: () => json,
    table: () => table,
  });
}
