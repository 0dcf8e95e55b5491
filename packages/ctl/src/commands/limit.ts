/** limit set, limit list and limit delete. */
import type { UserLimit } from '@quorate/client/core';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import { displayName } from '../output/display.ts';
import type { Table } from '../output/table.ts';
import { countFlag, onQuorate, printTable, sizeFlag, sizeText } from './bounds.ts';

const MISSING = 'limits for users';

export const set: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs('limit set takes one user');
  const user = args[0]!;
  const bounds = {
    callsPerSec: countFlag(flags, 'calls-per-sec'),
    bytesPerSec: sizeFlag(flags, 'bytes-per-sec'),
    maxWatches: countFlag(flags, 'max-watches'),
    maxLeases: countFlag(flags, 'max-leases'),
  };
  if (!Object.values(bounds).some(Boolean))
    throw badArgs('limit set needs --calls-per-sec, --bytes-per-sec, --max-watches or --max-leases');
  await onQuorate(context, MISSING, async ({ limits, auth }) => {
    await limits.set(user, bounds);
    print(context, [await limits.get(user)]);
    if (!(await auth.status()).enabled)
      context.io.stderr('Warning: limits have no effect until authentication is enabled\n');
    else if ((await auth.getUser(user)).roles.includes('root'))
      context.io.stderr('Warning: limits have no effect on a user with the role root\n');
  });
};

export const list: Run = async (context, { args }) => {
  if (args.length > 1) throw badArgs('limit list takes at most one user');
  const [user] = args;
  await onQuorate(context, MISSING, async ({ limits }) =>
    print(context, user === undefined ? await limits.list() : [await limits.get(user)]),
  );
};

export const remove: Run = async (context, { args }) => {
  if (args.length !== 1) throw badArgs('limit delete takes one user');
  const user = args[0]!;
  await onQuorate(context, MISSING, ({ limits }) => limits.delete(user));
  context.print({
    simple: () => [`Limits of ${displayName(user)} deleted\n`],
    json: () => ({ deleted: user }),
    table: () => ({ header: ['deleted'], rows: [[displayName(user)]] }),
  });
};

function print(context: Context, found: readonly (UserLimit | null)[]): void {
  const limits = found.filter((limit) => limit !== null);
  const bound = (max: number, text = String(max)): string => (max === 0 ? '-' : text);
  const table: Table = {
    header: ['user', 'calls a second', 'bytes a second', 'watches', 'leases'],
    textColumns: 1,
    rows: limits.map(({ user, callsPerSec, bytesPerSec, maxWatches, maxLeases, leases }) => [
      displayName(user),
      bound(callsPerSec),
      bound(bytesPerSec, sizeText(bytesPerSec)),
      bound(maxWatches),
      bound(maxLeases, `${leases} of ${maxLeases}`),
    ]),
  };
  printTable(context, table, { limits: limits.map((limit) => ({ ...limit })) });
}
