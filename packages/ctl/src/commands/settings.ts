/** settings list, settings set and settings unset. */
import { type Client, ClientError, type Setting, type SettingName } from '@quorate/client/core';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import type { Table } from '../output/table.ts';
import { onQuorate, printTable } from './bounds.ts';

export const list: Run = async (context, { args }) => {
  if (args.length > 0) throw badArgs('settings list takes no arguments');
  await show(context, ({ settings }) => settings.list());
};

export const set: Run = async (context, { args, flags }) => {
  if (args.length !== 2)
    throw badArgs('settings set takes a name and a value, such as: quota-backend-bytes 4GiB');
  const options = { force: flags.bool('force') };
  await show(context, async ({ settings }) => [
    await settings.set(args[0] as SettingName, args[1]!.trim(), options),
  ]);
};

export const unset: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs('settings unset takes one name');
  const options = { force: flags.bool('force') };
  await show(context, async ({ settings }) => [await settings.unset(args[0] as SettingName, options)]);
};

async function show(context: Context, ask: (client: Client) => Promise<readonly Setting[]>): Promise<void> {
  const settings = await onQuorate(context, 'settings of the cluster', ask, '0.3').catch(explain);
  const table: Table = {
    header: ['name', 'value', 'source', "member's own"],
    textColumns: 4,
    rows: settings.map(({ name, value, source, memberValue }) => [name, value, source, memberValue]),
  };
  printTable(context, table, { settings: settings.map((setting) => ({ ...setting })) });
}

function explain(error: unknown): never {
  if (!(error instanceof ClientError)) throw error;
  if (error.code === 'STATUS' && error.status === 'INVALID_ARGUMENT') throw badArgs(error.message);
  if (error.code === 'STATUS' && error.status === 'ABORTED')
    throw new CommandError(ExitCode.ERROR, `${error.message}. --force changes it all the same`);
  if (error.code !== 'NOT_CAPABLE') throw error;
  throw new CommandError(
    ExitCode.ERROR,
    'the cluster takes settings once every member runs this release, without --hold-feature-level',
  );
}
