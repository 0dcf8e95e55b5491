/**
 * snapshot save, restore and status. Only `save` talks to a server.
 *
 * A snapshot is downloaded to a temporary file and renamed once it is complete, verified and synced. Each
 * run has its own, so that overlapping runs cannot mix their bytes.
 */
import { createHash, randomBytes } from 'node:crypto';
import { type FileHandle, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { CommandLine, Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import * as fields from '../output/fields.ts';
import { checkFormat } from '../output/report.ts';
import { Progress } from '../output/terminal.ts';
import { formatBytes } from '../text/go-values.ts';
import { countFlag } from './bounds.ts';
import { clusterPlan, filling, offline } from './offline.ts';

const PART_SUFFIX = /\.[0-9a-f]{8}\.part$/;
/** A temporary file that was not written to for this long is taken to be a killed run's. */
const ABANDONED_AFTER_MS = 10 * 60_000;

export const save: Run = async (context, line) => {
  const [path] = line.args;
  if (path === undefined || line.args.length !== 1)
    throw badArgs('snapshot save expects one argument <filename>');
  const endpoints = await context.endpoints();
  if (endpoints.length !== 1) {
    throw new CommandError(
      ExitCode.INTERRUPTED,
      `snapshot must be requested to one selected node, not multiple [${endpoints.join(' ')}]`,
    );
  }
  await requireRegularFile(path);
  const client = await context.client();
  // A failed clean-up must not prevent a backup.
  await removeAbandonedParts(path).catch(() => {});
  const part = `${path}.${randomBytes(4).toString('hex')}.part`;
  let version = '';
  try {
    const file = await open(part, 'wx', 0o600).catch((error: unknown) => {
      // In etcdctl's words, which have no random part.
      const message = `could not open ${part} (${callErrorText(error)})`.replaceAll(
        part,
        () => `${path}.part`,
      );
      throw new Error(message, { cause: error });
    });
    try {
      const timeout = context.globals.has('command-timeout') ? { timeoutMs: context.timeoutMs } : {};
      using progress = new Progress(context.io, 'Saving');
      version = await download(client.maintenance.snapshot(timeout), file, progress);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(part, path);
    await syncDirectory(dirname(path));
  } catch (error) {
    // A failed clean-up must not hide the original error.
    await rm(part, { force: true }).catch(() => {});
    throw new CommandError(ExitCode.INTERRUPTED, callErrorText(error), { cause: error });
  }
  context.io.stdout(`Snapshot saved at ${path}\n`);
  if (version !== '') context.io.stdout(`Server version ${version}\n`);
};

/**
 * Rejects a target such as a device or folder, which the final rename would replace instead of writing to.
 */
async function requireRegularFile(path: string): Promise<void> {
  const there = await stat(path).catch(() => null);
  if (there === null || there.isFile()) return;
  const what = there.isDirectory() ? 'is a directory' : 'is no regular file';
  throw new CommandError(ExitCode.INTERRUPTED, `could not save to ${path} (${what})`);
}

/** If a run is still alive after all, its rename fails and it publishes nothing. */
async function removeAbandonedParts(path: string): Promise<void> {
  const folder = dirname(path);
  for (const name of await readdir(folder)) {
    if (!PART_SUFFIX.test(name) || name.replace(PART_SUFFIX, '') !== basename(path)) continue;
    const part = join(folder, name);
    if (Date.now() - (await stat(part)).mtimeMs > ABANDONED_AFTER_MS) await rm(part);
  }
}

/** A rename survives a power loss only after its folder is synced. Windows has no such call. */
async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

type Parts = AsyncIterable<{
  readonly remainingBytes: number;
  readonly bytes: Uint8Array;
  readonly version: string;
}>;

/** Writes the parts in order. @returns the storage version that the server reported */
export async function download(parts: Parts, file: FileHandle, progress?: Progress): Promise<string> {
  const hash = createHash('sha256');
  let version = '';
  let sum: Uint8Array | null = null;
  let previous: Uint8Array | null = null;
  let bytes = 0;
  for await (const part of parts) {
    version = part.version;
    // Hashing lags one piece behind, because the last piece is the checksum itself.
    if (previous !== null) hash.update(previous);
    previous = part.bytes;
    sum = part.bytes;
    // Unlike `write`, this continues after a short write.
    await file.appendFile(part.bytes);
    bytes += part.bytes.length;
    progress?.update(formatBytes(BigInt(bytes)), bytes, bytes + part.remainingBytes);
  }
  if (sum?.length !== 32) throw new Error('the snapshot ended before its checksum');
  if (!hash.digest().equals(sum)) throw new Error('the snapshot does not match its checksum');
  return version;
}

export const status: Run = async (context, line) => {
  const [path] = line.args;
  if (path === undefined || line.args.length !== 1)
    throw badArgs('snapshot status requires exactly one argument');
  checkFormat(context.globals.string('write-out'), ['simple', 'json', 'fields', 'table']);
  const found = await offline((api) => api.snapshotStatus(path));
  const { hash, revision, totalKey, totalSize, version } = found;
  const cells = [hash.toString(16), `${revision}`, `${totalKey}`, formatBytes(BigInt(totalSize)), version];
  context.print({
    simple: () => [`${cells.join(', ')}\n`],
    json: () => ({ hash, revision, totalKey, totalSize, version }),
    fields: () =>
      fields.field('Hash', hash) +
      fields.field('Revision', revision) +
      fields.field('Keys', totalKey) +
      fields.field('Size', totalSize) +
      fields.field('Version', version),
    table: () => ({ header: ['hash', 'revision', 'total keys', 'total size', 'version'], rows: [cells] }),
  });
};

export const restore: Run = async (context, line) => {
  const [snapshotPath] = line.args;
  if (snapshotPath === undefined || line.args.length !== 1)
    throw badArgs('snapshot restore requires exactly one argument');
  const bump = bumpOf(line);
  const target = targetOf(line);
  const restored = await filling(context, 'Restoring', async (api, onProgress) =>
    api.restoreSnapshot({
      onProgress,
      ...target,
      ...clusterPlan(api, line),
      snapshotPath,
      skipHashCheck: line.flags.bool('skip-hash-check'),
      follow: line.flags.bool('follow'),
      ...bump,
    }),
  );
  logNewMember(context, `restored ${snapshotPath} to ${target.dataDirectory}`, restored);
};

export function bumpOf(line: CommandLine): { bumpRevision: number | undefined; markCompacted: boolean } {
  const bumpRevision = line.flags.has('bump-revision') ? countFlag(line.flags, 'bump-revision') : undefined;
  const markCompacted = line.flags.bool('mark-compacted');
  if ((bumpRevision ?? 0) > 0 !== markCompacted)
    throw badArgs('--mark-compacted required if --revision-bump > 0');
  return { bumpRevision, markCompacted };
}

/** Folder of the new member: `NAME.etcd` when none is given, as in etcd. */
export function targetOf({ flags }: CommandLine): { dataDirectory: string; walDirectory: string | null } {
  const given = flags.string('data-dir');
  const walDirectory = flags.string('wal-dir');
  return {
    dataDirectory: given === '' ? `${flags.string('name')}.etcd` : given,
    walDirectory: walDirectory === '' ? null : walDirectory,
  };
}

interface NewMember {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: number;
  readonly authEnabled: boolean;
}

/** Logs to standard error, as etcdutl does. */
export function logNewMember(context: Context, what: string, member: NewMember): void {
  const { clusterId, memberId, revision, authEnabled } = member;
  context.io.stderr(
    `${what}: member ${memberId.toString(16)}, cluster ${clusterId.toString(16)}, revision ${revision}\n`,
  );
  if (authEnabled) {
    context.io.stderr('Authentication is enabled, with the users and roles of the source.\n');
  }
}
