/**
 * export: writes the keys under a prefix, as of one revision, in the format of the client's
 * `export-format.ts`.
 */
import { prefix } from '@quorate/client/core';
import { exportPages } from '@quorate/client/tools';
import type { Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { countOf } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { Progress } from '../output/terminal.ts';
import { encodeRaw } from '../text/raw-text.ts';

export const exportKeys: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs("export takes one prefix; '' stands for all keys");
  const range = prefix(encodeRaw(args[0]!));
  const client = await context.client();
  await using listing = new Listing(context, 'json-text');
  using progress = new Progress(context.io, 'Exporting', { besideOutput: true });
  let done = 0;
  for await (const { records, count } of exportPages(client, range, flags.int('rev'))) {
    for (const record of records) await listing.add(record);
    const total = done + count;
    done += records.length;
    progress.update(countOf(done, 'key'), done, total);
  }
};
