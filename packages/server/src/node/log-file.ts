/**
 * A log file with optional rotation. Rotated files are named as etcd names them, so existing collectors and
 * clean-up jobs keep working: `member.log` becomes `member-2026-01-31T12-00-00.000.log`.
 *
 * Writing and renaming are synchronous, because a buffered stream would lose the line that explains a crash.
 * Compression and deletion run in the background.
 */
import {
  closeSync,
  createReadStream,
  createWriteStream,
  fstatSync,
  mkdirSync,
  openSync,
  renameSync,
  type Stats,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname, format, join, parse, resolve } from 'node:path';
import type { LogRotation } from '../config/log.ts';

/** The modes of a new file and folder are etcd's. */
const PLAIN_MODE = 0o644;
const ROTATED_MODE = 0o600;
const FOLDER_MODE = 0o755;
const STAMP = /-(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3})/;

export class LogFile {
  /** Resolves when the compression and deletion begun so far are done. */
  cleanedUp: Promise<void> = Promise.resolve();
  readonly #path: string;
  readonly #rotation: LogRotation | null;
  #descriptor: number;
  #sizeBytes: number;
  #rotatedMs = 0;

  /** @throws system errors if the file cannot be opened */
  constructor(path: string, rotation: LogRotation | null) {
    this.#path = resolve(path);
    if (rotation !== null) mkdirSync(dirname(this.#path), { recursive: true, mode: FOLDER_MODE });
    this.#descriptor = openSync(path, 'a', rotation === null ? PLAIN_MODE : ROTATED_MODE);
    const stats = fstatSync(this.#descriptor);
    this.#sizeBytes = stats.size;
    // Never rename a device such as /dev/null.
    this.#rotation = stats.isFile() ? rotation : null;
    this.#scheduleCleanUp();
  }

  write(line: string): void {
    const maxBytes = this.#rotation?.maxBytes ?? Number.POSITIVE_INFINITY;
    if (this.#sizeBytes > 0 && this.#sizeBytes + Buffer.byteLength(line) > maxBytes) this.#rotate();
    this.#sizeBytes += writeSync(this.#descriptor, line);
  }

  /** @throws system errors, in which case the old file stays in use */
  reopen(): void {
    const previous = this.#descriptor;
    this.#descriptor = openSync(this.#path, 'a', permissionsOf(fstatSync(previous)));
    this.#sizeBytes = fstatSync(this.#descriptor).size;
    closeSync(previous);
  }

  #rotate(): void {
    // Two rotations in one millisecond must not get the same name.
    this.#rotatedMs = Math.max(Date.now(), this.#rotatedMs + 1);
    const offsetMs = this.#rotation?.localTime ? new Date().getTimezoneOffset() * 60_000 : 0;
    const stamp = new Date(this.#rotatedMs - offsetMs).toISOString().slice(0, -1).replaceAll(':', '-');
    const { dir, name, ext } = parse(this.#path);
    try {
      try {
        renameSync(this.#path, format({ dir, name: `${name}-${stamp}`, ext }));
      } finally {
        // Also recreates a file that somebody has deleted.
        this.reopen();
      }
      this.#scheduleCleanUp();
    } catch {
      // An oversized file is better than lost lines. The next write tries again.
    }
  }

  #scheduleCleanUp(): void {
    const rotation = this.#rotation;
    // After a failure, the next rotation finds the same files again.
    if (rotation !== null)
      this.cleanedUp = this.cleanedUp.then(() => this.#cleanUp(rotation)).catch(() => {});
  }

  async #cleanUp({ maxAgeMs, maxBackups, localTime, compress }: LogRotation): Promise<void> {
    const { readdir, rm } = process.getBuiltinModule('node:fs/promises');
    const { dir, name, ext } = parse(this.#path);
    const backups = (await readdir(dir)).flatMap((file) => {
      const [stamp, hour, minute, second] = STAMP.exec(file.slice(name.length)) ?? [];
      const plain = `${name}${stamp}${ext}`;
      if (stamp === undefined || (file !== plain && file !== `${plain}.gz`)) return [];
      const timeMs = Date.parse(`${hour}:${minute}:${second}${localTime ? '' : 'Z'}`);
      return [{ path: join(dir, file), timeMs, isCompressed: file !== plain }];
    });
    // An interrupted compression leaves two files for one backup.
    const newestFirst = [...new Set(backups.map(({ timeMs }) => timeMs))].sort((a, b) => b - a);
    for (const { path, timeMs, isCompressed } of backups) {
      const isKept = newestFirst.indexOf(timeMs) < maxBackups && Date.now() - timeMs <= maxAgeMs;
      if (isKept && (isCompressed || !compress)) continue;
      if (isKept) await gzip(path);
      await rm(path, { force: true });
    }
  }
}

function permissionsOf({ mode }: Stats): number {
  return mode & 0o777;
}

function gzip(path: string): Promise<void> {
  const { pipeline } = process.getBuiltinModule('node:stream/promises');
  const { createGzip } = process.getBuiltinModule('node:zlib');
  const mode = permissionsOf(statSync(path));
  return pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`, { mode }));
}
