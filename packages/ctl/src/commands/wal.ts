/**
 * wal verify and wal dump: read a member's write-ahead log without changing it. On a running member, a write
 * in progress may be reported as torn.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { WalVerification } from '@quorate/offline';
import type { CommandLine, Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import * as fields from '../output/fields.ts';
import { checkFormat } from '../output/report.ts';
import { loadOfflineApi, type OfflineApi } from './offline.ts';

export const verify: Run = async (context, line) => {
  checkFormat(context.globals.string('write-out'), ['simple', 'json', 'fields', 'table']);
  const directory = logDirectory('verify', line);
  const found = await reading(directory, (api) => api.verifyWal(directory));
  if (found === null) throw noLog(directory);
  report(context, found, (await loadOfflineApi()).describeVerification(found));
  if (!found.ok) throw new CommandError(ExitCode.ERROR, `the log in ${directory} is corrupt`);
};

export const dump: Run = async (context, line) => {
  checkFormat(context.globals.string('write-out'), ['simple']);
  const directory = logDirectory('dump', line);
  const entryBytes = Number(line.flags.int('entry-bytes'));
  const show = (text: string): undefined => void context.io.stdout(`${text}\n`);
  const options = entryBytes < 0 ? {} : { entryBytes };
  const damage = await reading(directory, (api) => api.dumpWal(directory, show, options));
  if (damage === undefined) throw noLog(directory);
  if (damage !== null) throw new CommandError(ExitCode.ERROR, `the log in ${directory} is corrupt`);
};

/** The folder named, or the `wal` folder in it when a member's data folder was named. */
function logDirectory(command: string, { args }: CommandLine): string {
  const [directory] = args;
  if (directory === undefined || args.length !== 1) throw badArgs(`wal ${command} command needs 1 argument`);
  const inside = join(directory, 'wal');
  return existsSync(inside) ? inside : directory;
}

async function reading<T>(directory: string, read: (api: OfflineApi) => T): Promise<T> {
  const api = await loadOfflineApi();
  if (holdsEtcdLog(directory))
    throw new CommandError(
      ExitCode.IO,
      `${directory} holds the log of an etcd server, which has another format`,
    );
  try {
    return read(api);
  } catch (error) {
    if (!(error instanceof api.DiskError)) throw error;
    throw new CommandError(ExitCode.IO, `cannot read ${directory} (${error.message})`, { cause: error });
  }
}

/** It must not be called corrupt, with the advice to move its files away. */
function holdsEtcdLog(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/.test(name));
  } catch {
    // Reading the log reports that.
    return false;
  }
}

function noLog(directory: string): CommandError {
  return new CommandError(ExitCode.IO, `there is no log in ${directory}`);
}

function report(context: Context, found: WalVerification, lines: readonly string[]): void {
  const { hardState, snapshot, corruption, torn } = found;
  const facts: readonly (readonly [name: string, value: number | bigint | boolean])[] = [
    ['ok', found.ok],
    ['frames', found.frameCount],
    ['entries', found.entryCount],
    ['first index', found.firstIndex ?? 0],
    ['last index', found.lastIndex ?? 0],
    ['term', hardState?.term ?? 0],
    ['vote', hardState?.vote ?? 0n],
    ['commit', hardState?.commit ?? 0],
    ['snapshot index', snapshot?.index ?? 0],
    ['torn', torn !== null],
  ];
  const problem = corruption?.message ?? '';
  const camel = (name: string): string =>
    name.replace(/ (.)/g, (_match, letter: string) => letter.toUpperCase());
  context.print({
    simple: () => lines.map((text) => `${text}\n`),
    json: () => ({
      ...Object.fromEntries(facts.map(([name, value]) => [camel(name), value])),
      segments: found.segments.map(({ file, usedBytes, maxIndex }) => ({ file, usedBytes, maxIndex })),
      ...(problem === '' ? {} : { corruption: problem }),
    }),
    fields: () =>
      facts
        .map(([name, value]) => fields.field(`${name[0]!.toUpperCase()}${name.slice(1)}`, value))
        .join('') + (problem === '' ? '' : fields.text('Corruption', problem)),
    table: () => ({ header: facts.map(([name]) => name), rows: [facts.map(([, value]) => `${value}`)] }),
  });
}
