/** Builds get, put and del requests from arguments and flags, for the commands and for `txn` input. */
import { setTimeout as sleep } from 'node:timers/promises';
import { prefixEnd } from '@quorate/client/core';
import {
  type DeleteRangeRequest,
  EMPTY_BYTES,
  type Init,
  RangeRequest_SortOrder as Order,
  type PutRequest,
  type RangeRequest,
  RangeRequest_SortTarget as Target,
} from '@quorate/proto';
import type { FlagValues } from '../args/flags.ts';
import { badArgs, CommandError, ExitCode, parseId } from '../exit.ts';
import { parseInt64, quote } from '../text/go-values.ts';
import { encodeRaw } from '../text/raw-text.ts';

const ALL_FROM = Uint8Array.of(0);
const ORDERS: Record<string, number> = { '': Order.NONE, ASCEND: Order.ASCEND, DESCEND: Order.DESCEND };
const TARGETS: Record<string, number> = {
  '': Target.KEY,
  KEY: Target.KEY,
  VERSION: Target.VERSION,
  CREATE: Target.CREATE,
  MODIFY: Target.MOD,
  VALUE: Target.VALUE,
};

export function getRequest(args: readonly string[], flags: FlagValues): Init<RangeRequest> {
  if (args.length === 0)
    throw badArgs('get command needs one argument as key and an optional argument as range_end');
  oneOf(flags, 'prefix', 'from-key');
  oneOf(flags, 'keys-only', 'count-only');
  const consistency = flags.string('consistency');
  if (consistency !== 'l' && consistency !== 's')
    throw new CommandError(ExitCode.BAD_FEATURE, `unknown consistency flag ${JSON.stringify(consistency)}`);
  const range = keyRange(args, flags);
  const sortOrder = ORDERS[flags.string('order').toUpperCase()];
  if (sortOrder === undefined)
    throw new CommandError(ExitCode.BAD_FEATURE, `bad sort order ${flags.string('order')}`);
  const sortTarget = TARGETS[flags.string('sort-by').toUpperCase()];
  if (sortTarget === undefined)
    throw new CommandError(ExitCode.BAD_FEATURE, `bad sort target ${flags.string('sort-by')}`);
  const [minCreateRevision, maxCreateRevision] = revisionBounds(flags, 'Create');
  const [minModRevision, maxModRevision] = revisionBounds(flags, 'Mod');
  return {
    ...range,
    limit: flags.int('limit'),
    revision: flags.int('rev'),
    // Ascending key order is the default, and leaving it unset spares the server a sort.
    sortOrder: sortTarget === Target.KEY && sortOrder === Order.ASCEND ? Order.NONE : sortOrder,
    sortTarget,
    serializable: consistency === 's',
    keysOnly: flags.bool('keys-only'),
    countOnly: flags.bool('count-only'),
    minModRevision,
    maxModRevision,
    minCreateRevision,
    maxCreateRevision,
  };
}

/** A negative bound counts as none: the server would take it literally. */
function revisionBounds(flags: FlagValues, kind: 'Create' | 'Mod'): [min: bigint, max: bigint] {
  const bound = (side: string): bigint => {
    const value = flags.int(`${side}-${kind.toLowerCase()}-rev`);
    return value > 0n ? value : 0n;
  };
  const [min, max] = [bound('min'), bound('max')];
  if (max > 0n && min > max)
    throw new CommandError(ExitCode.BAD_FEATURE, `getMin${kind}Rev(=${min}) > getMax${kind}Rev(=${max})`);
  return [min, max];
}

/** @param readValue supplies the value if it is not an argument; null if standard input is unavailable */
export async function putRequest(
  args: readonly string[],
  flags: FlagValues,
  readValue: (() => Promise<Uint8Array>) | null,
): Promise<Init<PutRequest>> {
  const [key, word] = args;
  const missing = badArgs('put command needs 1 argument and input from stdin or 2 arguments');
  if (key === undefined) throw missing;
  const ignoreValue = flags.bool('ignore-value');
  if (ignoreValue && args.length > 1)
    throw badArgs("put command needs only 1 argument when 'ignore-value' is set");
  let value: Uint8Array = EMPTY_BYTES;
  if (word !== undefined) value = encodeRaw(word);
  else if (!ignoreValue) {
    value = readValue === null ? EMPTY_BYTES : await readValue();
    if (value.length === 0) throw missing;
  }
  return {
    key: encodeRaw(key),
    value,
    lease: parseId('lease ID', () => parseInt64(flags.string('lease'), 16)),
    prevKv: flags.bool('prev-kv'),
    ignoreValue,
    ignoreLease: flags.bool('ignore-lease'),
  };
}

/** How long a range deletion without `--range` can still be interrupted. */
const DELETE_WARNING_MS = 2000;

/** Prints a warning and pauses so that the user can interrupt. */
export type Warn = (text: string) => Promise<void>;

export const warnOn =
  (stderr: (text: string) => void): Warn =>
  async (text) => {
    stderr(text);
    await sleep(DELETE_WARNING_MS);
  };

/** @param warn for a range without `--range` */
export async function deleteRequest(
  args: readonly string[],
  flags: FlagValues,
  warn: Warn,
): Promise<Init<DeleteRangeRequest>> {
  if (args.length === 0 || args.length > 2)
    throw badArgs('del command needs one argument as key and an optional argument as range_end');
  oneOf(flags, 'prefix', 'from-key');
  const range = keyRange(args, flags);
  if (args.length > 1 && !flags.bool('range')) {
    const [from, to] = [quote(args[0] ?? ''), quote(args[1] ?? '')];
    await warn(
      `Warning: Keys between ${from} and ${to} will be deleted. Please interrupt the command within next 2 seconds to cancel. You can provide \`--range\` flag to avoid the delay.\n`,
    );
  }
  return { ...range, prevKv: flags.bool('prev-kv') };
}

/** `KEY [RANGE_END]` with `--prefix` and `--from-key`; an empty key with either means every key. */
export function keyRange(
  args: readonly string[],
  flags: FlagValues,
): { key: Uint8Array; rangeEnd: Uint8Array } {
  // `watch` does not declare `--from-key`.
  const [prefix, fromKey] = [flags.bool('prefix'), flags.has('from-key') && flags.bool('from-key')];
  const key = encodeRaw(args[0] ?? '');
  if (args.length > 1) {
    if (prefix || fromKey)
      throw badArgs('too many arguments, only accept one argument when `--prefix` or `--from-key` is set');
    return { key, rangeEnd: encodeRaw(args[1] ?? '') };
  }
  if ((prefix || fromKey) && key.length === 0) return { key: ALL_FROM, rangeEnd: ALL_FROM };
  if (prefix) return { key, rangeEnd: prefixEnd(key) };
  return { key, rangeEnd: fromKey ? ALL_FROM : EMPTY_BYTES };
}

function oneOf(flags: FlagValues, a: string, b: string): void {
  if (flags.bool(a) && flags.bool(b))
    throw badArgs(`\`--${a}\` and \`--${b}\` cannot be set at the same time, choose one`);
}
