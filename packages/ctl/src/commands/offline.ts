/** Shared helpers for commands that work on files. They load `@quorate/offline` on demand. */
import { createRequire } from 'node:module';
import { getSystemErrorMap } from 'node:util';
import type { ClusterPlan, EtcdFolder } from '@quorate/offline';
import type { CommandLine } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode, systemErrorText } from '../exit.ts';
import { countOf } from '../output/display.ts';
import { Progress } from '../output/terminal.ts';

export type OfflineApi = typeof import('@quorate/offline');

/** That package brings the whole server. It is optional, so that the command line alone stays small. */
export async function loadOfflineApi(): Promise<OfflineApi> {
  try {
    createRequire(import.meta.url).resolve('@quorate/offline');
  } catch {
    throw new CommandError(
      ExitCode.ERROR,
      'this command needs the offline tools: install the package @quorate/offline beside @quorate/ctl, or the package quorate, which has both',
    );
  }
  return import('@quorate/offline');
}

/** Runs `work` and converts its failures to command errors with etcdutl's exit codes. */
export async function offline<T>(work: (api: OfflineApi) => Promise<T>): Promise<T> {
  const api = await loadOfflineApi();
  try {
    return await work(api);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const isFlags = error instanceof api.OfflineError && error.code === 'bad-flags';
    throw new CommandError(isFlags ? ExitCode.BAD_ARGS : ExitCode.ERROR, plainText(error), { cause: error });
  }
}

/** Like `offline`, for work that fills a new data folder. A terminal shows how far it is. */
export async function filling<T>(
  { io }: Context,
  label: string,
  work: (api: OfflineApi, onProgress: (records: number) => void, endProgress: () => void) => Promise<T>,
): Promise<T> {
  using progress = new Progress(io, label);
  return await offline((api) =>
    work(
      api,
      (records) => progress.update(countOf(records, 'record')),
      () => progress[Symbol.dispose](),
    ),
  );
}

/** Describes a log or store error by its system error code, without LMDB's internal details. */
function plainText(error: Error & { code?: unknown; operation?: string; path?: string }): string {
  const system = systemErrorText(error);
  if (system !== null) return system;
  const [, text] = [...getSystemErrorMap().values()].find(([name]) => name === error.code) ?? [];
  // The system has a text for UNKNOWN too, which says nothing.
  if (text === undefined || error.code === 'UNKNOWN') return error.message;
  const { operation, path } = error;
  if (path === undefined) return text;
  return `${operation === undefined ? '' : `${operation} `}${path}: ${text}`;
}

export function etcdFoldersOf({ flags }: CommandLine): EtcdFolder[] {
  const [directories, walDirectories] = [flags.list('etcd-data-dir'), flags.list('etcd-wal-dir')];
  if (walDirectories.length > 0 && walDirectories.length !== directories.length)
    throw badArgs('give one --etcd-wal-dir for each --etcd-data-dir, in the same order');
  return directories.map((directory, at) => ({ directory, walDirectory: walDirectories[at] ?? null }));
}

/** The member and cluster to create, as given by the flags. */
export function clusterPlan(api: OfflineApi, { flags }: CommandLine): ClusterPlan {
  return {
    name: flags.string('name'),
    initialCluster: api.parseInitialCluster(flags.string('initial-cluster')),
    initialClusterToken: flags.string('initial-cluster-token'),
    peerUrls: flags.list('initial-advertise-peer-urls'),
  };
}
