/** What `quota` and `limit` share: their flags, their tables, and what they say against etcd. */
import { type Client, isUnsupported } from '@quorate/client/core';
import type { FlagValues } from '../args/flags.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { checkFormat } from '../output/report.ts';
import { formatBytes } from '../text/go-values.ts';

const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i?))?b?$/i;

export function countFlag(flags: FlagValues, name: string): number {
  const count = Number(flags.int(name));
  if (count < 0 || !Number.isSafeInteger(count)) throw badArgs(`--${name} is out of range`);
  return count;
}

/** `1GB` is a power of ten, and `1GiB` one of two. */
export function sizeFlag(flags: FlagValues, name: string): number {
  const [, amount, unit, binary] = SIZE.exec(flags.string(name).trim()) ?? [];
  const power = unit === undefined ? 0 : 1 + 'kmgt'.indexOf(unit.toLowerCase());
  const bytes = Math.round(Number(amount) * (binary ? 1_024 : 1_000) ** power);
  if (!Number.isSafeInteger(bytes) || (bytes === 0 && Number(amount) > 0))
    throw badArgs(
      `--${name} must be a size such as 500MB or 1GiB, got ${JSON.stringify(flags.string(name))}`,
    );
  return bytes;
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
