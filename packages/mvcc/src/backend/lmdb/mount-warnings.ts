/**
 * Tells whether ext4 has warned of something since the last start. It warns of each failed write.
 *
 * The kernel reports such a write only to the sync that waits for it, whose process may be killed meanwhile.
 * And it need not report EIO: a thin volume whose pool has run out fails with ENOSPC.
 */
import { readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Holds the count that the last start has dealt with, unless that was 0. It needs no sync. */
const SEEN_FILE = 'ext4-warnings';

/** Runs `repair` if there are new warnings. If that throws, they stay new. */
export function afterNewWarnings(directory: string, repair: () => void): void {
  const path = join(directory, SEEN_FILE);
  const count = orZero(() => countWarnings(directory));
  if (count === orZero(() => Number(readFileSync(path, 'utf8')))) return;
  if (count > 0) repair();
  try {
    // A new mount counts from 0, and may reach the old number again.
    if (count === 0) rmSync(path);
    else writeFileSync(path, `${count}\n`, { mode: 0o600 });
  } catch {
    // A member on a full disk has to start. The next start repeats the repair.
  }
}

/** Throws for other file systems, and where `/sys` is hidden. */
function countWarnings(directory: string): number {
  const { dev } = statSync(directory);
  const [major, minor] = [(dev >>> 8) & 0xfff, (dev & 0xff) | ((dev >>> 12) & 0xfff00)];
  const device = basename(readlinkSync(`/sys/dev/block/${major}:${minor}`));
  return Number(readFileSync(`/sys/fs/ext4/${device}/warning_count`, 'utf8'));
}

function orZero(read: () => number): number {
  try {
    return read();
  } catch {
    return 0;
  }
}
