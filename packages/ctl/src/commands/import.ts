/** import: writes the keys of a file that `export` made. */
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { Importer, type ImportStep, inBatches } from '@quorate/client/tools';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import { countOf, displayLine } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { Progress } from '../output/terminal.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { listChange } from './diff.ts';
import { readExportFile } from './export-file.ts';
import { deleteSurplus, listSurplus, Pruner } from './import-prune.ts';

export const importKeys: Run = async (context, { args, flags }) => {
  const [path] = args;
  if (flags.has('prune') && args.length !== 1) throw badArgs('write: import --prune PREFIX FILE');
  if (path === undefined || args.length !== 1) throw badArgs('import takes one file; - is standard input');
  const maxOps = Number(flags.int('max-txn-ops'));
  if (maxOps < 1) throw badArgs('--max-txn-ops must be at least 1');
  const pruner = flags.has('prune') ? new Pruner(encodeRaw(flags.string('prune'))) : null;
  const options = {
    pruner,
    name: path === '-' ? 'standard input' : path,
    maxOps,
    isDryRun: flags.bool('dry-run'),
  };
  if (path !== '-' && (await stat(path)).isFile()) return importFile(context, path, options);
  // The file is read twice, which a pipe does not allow.
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quoratectl-'));
  const copy = join(folder.path, 'import');
  await pipeline(path === '-' ? context.io.stdin : createReadStream(path), createWriteStream(copy));
  await importFile(context, copy, options);
};

interface ImportOptions {
  readonly name: string;
  readonly maxOps: number;
  readonly isDryRun: boolean;
  readonly pruner: Pruner | null;
}

async function importFile(context: Context, path: string, options: ImportOptions): Promise<void> {
  const { name, maxOps, isDryRun, pruner } = options;
  await using listing = new Listing(context);
  using progress = new Progress(context.io, 'Importing', { besideOutput: isDryRun });
  // All of the file is checked first, so that a bad line leaves the store as it was.
  let total = 0;
  for await (const { key } of readExportFile(path, name)) {
    total++;
    pruner?.keep(key);
  }
  // An empty file or a mistyped prefix would otherwise delete everything there.
  if (pruner?.wantsNothing)
    throw badArgs(`${name} has no key under the prefix of --prune; to delete all of them, use del --prefix`);
  const client = await context.client();
  const surplus = await pruner?.surplus(client, { keysOnly: !isDryRun });
  const importer = new Importer(client);
  const counts = { added: 0, changed: 0, unchanged: 0 };
  let done = 0;
  for await (const batch of inBatches(readExportFile(path, name), maxOps)) {
    try {
      const steps = await importer.plan(batch);
      for (const step of steps) {
        counts[step.change]++;
        if (isDryRun && step.change !== 'unchanged') await listPlanned(listing, step);
      }
      if (!isDryRun) await importer.write(steps);
    } catch (error) {
      const where = `the import stopped at ${displayLine(batch[0]!.key)}, after ${done} of ${total} keys`;
      throw new CommandError(ExitCode.ERROR, `${callErrorText(error)} (${where}; it is safe to repeat)`, {
        cause: error,
      });
    }
    done += batch.length;
    progress.update(countOf(done, 'key'), done, total);
  }
  const { added, changed, unchanged } = counts;
  const pruned = surplus && {
    deleted: await (isDryRun ? listSurplus(listing, surplus) : deleteSurplus(client, surplus, maxOps)),
  };
  const summary = `${added} added, ${changed} changed, ${unchanged} unchanged${pruned ? `, ${pruned.deleted} deleted` : ''}`;
  await listing.add({ ...counts, ...pruned }, () => (isDryRun ? `Dry run: ${summary}\n` : `${summary}\n`));
}

function listPlanned(listing: Listing, { stored, wanted: { key, value } }: ImportStep): Promise<void> {
  if (stored === null || Buffer.compare(stored.value, value) !== 0)
    return listChange(listing, key, stored?.value ?? null, value);
  return listing.add(
    { change: 'lease', key },
    (paint) => `${paint('bold', `changed the lease of ${displayLine(key)}`)}\n`,
  );
}
