/** quota set, quota list and quota delete. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Quota } from '@quorate/client/core';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import { displayLine } from '../output/display.ts';
import type { Table } from '../output/table.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { countFlag, onQuorate, printTable, sizeFlag, sizeText } from './bounds.ts';

const MISSING = 'quotas for prefixes';
const POLL_MS = 100;

export const set: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs('quota set takes one prefix');
  const prefix = encodeRaw(args[0]!);
  const bounds = {
    maxKeys: countFlag(flags, 'max-keys'),
    maxBytes: sizeFlag(flags, 'max-bytes'),
    maxTotalBytes: sizeFlag(flags, 'max-total-bytes'),
  };
  if (!Object.values(bounds).some(Boolean))
    throw badArgs('quota set needs --max-bytes, --max-keys or --max-total-bytes');
  await onQuorate(context, MISSING, async ({ quotas }) => {
    let quota = await quotas.set(prefix, bounds);
    while (quota.isCounting) {
      await sleep(POLL_MS);
      const [first] = await quotas.list(prefix);
      // Somebody else may have deleted it.
      if (first?.prefix.length !== prefix.length) break;
      quota = first;
    }
    print(context, [quota]);
  });
};

export const list: Run = async (context, { args }) => {
  if (args.length > 1) throw badArgs('quota list takes at most one prefix');
  print(context, await onQuorate(context, MISSING, ({ quotas }) => quotas.list(encodeRaw(args[0] ?? ''))));
};

export const remove: Run = async (context, { args }) => {
  if (args.length !== 1) throw badArgs('quota delete takes one prefix');
  const prefix = encodeRaw(args[0]!);
  await onQuorate(context, MISSING, ({ quotas }) => quotas.delete(prefix));
  context.print({
    simple: () => [`Quota of ${nameOf(prefix)} deleted\n`],
    json: () => ({ deleted: prefix }),
    table: () => ({ header: ['deleted'], rows: [[nameOf(prefix)]] }),
  });
};

function nameOf(prefix: Uint8Array): string {
  return prefix.length === 0 ? '(all keys)' : displayLine(prefix);
}

function print(context: Context, quotas: readonly Quota[]): void {
  const share = (used: number, max: number, text: (amount: number) => string): string =>
    max === 0 ? text(used) : `${text(used)} of ${text(max)}`;
  const table: Table = {
    header: ['prefix', 'keys', 'bytes', 'with history'],
    textColumns: 1,
    rows: quotas.map((quota) => [
      nameOf(quota.prefix) + (quota.isCounting ? ' (counting)' : ''),
      share(quota.keys, quota.maxKeys, String),
      share(quota.liveBytes, quota.maxBytes, sizeText),
      share(quota.liveBytes + quota.historyBytes, quota.maxTotalBytes, sizeText),
    ]),
  };
  printTable(context, table, { quotas: quotas.map((quota) => ({ ...quota })) });
}
