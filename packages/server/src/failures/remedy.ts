/** What an operator should do about an error that ends a member or its start. The FAQ has the long form. */
import { isMemoryRefusal } from '../errors.ts';

const FULL_DISK =
  'enlarge the disk or delete other files, but none in the data folder or --wal-dir; ' +
  'then start the member, compact and defragment';
const NO_ROOM_TO_CONVERT =
  'enlarge the disk or delete other files, but none in the data folder or --wal-dir; ' +
  'or run the earlier release, and compact to make the store smaller';
const FAILED_DISK =
  "read the kernel's log, repair the disk and mount it again; then start the member, or replace it if it refuses";
const READ_ONLY =
  "mount the file system for writing; if the kernel's log shows errors, repair the disk first";
const NO_DESCRIPTORS = 'raise "ulimit -n", or LimitNOFILE under systemd; then start the member';
const FILE_TOO_LARGE = 'raise "ulimit -f", or LimitFSIZE under systemd; then start the member';
const NO_MEMORY =
  'the kernel refused memory: see "ulimit -v", "ulimit -d" and vm.overcommit_memory, or lower --memory-limit; ' +
  'then start the member';
const MOVE_FAILED =
  'remove the cause that the error names, but no file in the data folder; ' +
  'then start the member, which goes on with the defragmented file';
/** Only an invitation gives a new member the certificates that a cluster from `quorate init` demands. */
export const REPLACE_MEMBER =
  "replace this member: in a cluster from 'quorate init' with 'quoratectl member remove' and 'quorate invite', " +
  "otherwise with 'quoratectl member replace'";
const REPLACE = `keep the folder, check the disk, and ${REPLACE_MEMBER}; if it is the only one, restore a backup`;

const REMEDIES = new Map<unknown, string>([
  ['ENOSPC', FULL_DISK],
  ['EDQUOT', FULL_DISK],
  ['NO_ROOM_TO_CONVERT', NO_ROOM_TO_CONVERT],
  ['EIO', FAILED_DISK],
  ['EROFS', READ_ONLY],
  ['EMFILE', NO_DESCRIPTORS],
  ['EFBIG', FILE_TOO_LARGE],
  ['ENOMEM', NO_MEMORY],
  ['MOVE_FAILED', MOVE_FAILED],
  ['WAL_CORRUPT', `${REPLACE}, or its store with 'quoratectl snapshot restore DATA-DIR --skip-hash-check'`],
  ['CORRUPTED', REPLACE],
]);

/** Also ends the descent into circular causes. */
const MAX_CAUSES = 6;

/** The `hint` field of the error's log line, if it or one of its causes has a known remedy. */
export function remedyFor(error: unknown): { hint?: string } {
  let cause = error;
  for (let depth = 0; depth < MAX_CAUSES && cause instanceof Error; depth++) {
    const hint = isMemoryRefusal(cause) ? NO_MEMORY : REMEDIES.get((cause as { code?: unknown }).code);
    if (hint !== undefined) return { hint };
    cause = cause.cause;
  }
  return {};
}
