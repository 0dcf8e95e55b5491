/**
 * A real file system on a disk that can lose power. Unlike a kill, that loses the kernel's page cache, and a
 * random part of what the disk had not been told to flush. `native/volatile-disk.c` is the disk. Needs root.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { spawnBound } from '../process/child.ts';
import { findProgram } from '../process/find.ts';
import { buildNative } from '../process/native.ts';
import type { Random } from '../sim/random.ts';

export type FileSystem = 'ext4' | 'xfs' | 'btrfs';

/** The image is sparse, so only what is written takes room. */
const DISK_BYTES = 2 * 2 ** 30;
const UNMOUNT_ATTEMPTS = 100;

const run = promisify(execFile);
const buildDisk = () => buildNative('volatile-disk', ['-lfuse3', '-lpthread']);

/** Why this machine cannot provide such a disk, or null if it can. */
export function volatileDiskSkipReason(fileSystem: FileSystem): string | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'mounting needs root on Linux';
  if (!existsSync('/dev/fuse') || !existsSync('/dev/loop-control')) return 'no FUSE or no loop devices';
  if (findProgram(`mkfs.${fileSystem}`) === null) return `mkfs.${fileSystem} is not installed`;
  return buildDisk() === null ? 'GCC 16 or libfuse3-dev is not installed' : null;
}

export class VolatileDisk {
  /** Where the file system is mounted. */
  readonly folder: string;
  /** Written blocks that never reached the medium, over all cuts. */
  lostBlocks = 0;
  readonly #place = mkdtempSync(join(tmpdir(), 'quorate-volatile-'));
  readonly #image = join(this.#place, 'image');
  readonly #device = join(this.#place, 'device');
  readonly #random: Random;
  #power: { readonly control: Writable; readonly gone: Promise<void> } | null = null;

  private constructor(random: Random) {
    this.folder = join(this.#place, 'mount');
    this.#random = random;
  }

  /** @throws Error if the file system cannot be made or mounted */
  static async create(fileSystem: FileSystem, random: Random): Promise<VolatileDisk> {
    const disk = new VolatileDisk(random);
    try {
      mkdirSync(disk.folder);
      for (const file of [disk.#device, disk.#image]) writeFileSync(file, '');
      truncateSync(disk.#image, DISK_BYTES);
      await run(`mkfs.${fileSystem}`, ['-q', disk.#image]);
      await disk.#mount();
      return disk;
    } catch (error) {
      await disk.remove();
      throw error;
    }
  }

  /** Resolves when the power is gone, during the nth flush from now or by `cutNow`. All I/O fails then. */
  cutAtFlush(nth: number): Promise<void> {
    this.#power?.control.write(`${nth}\n`);
    return this.#power?.gone ?? Promise.resolve();
  }

  async cutNow(): Promise<void> {
    this.#power?.control.end();
    await this.#power?.gone;
  }

  /** Cuts the power if it is still on, and mounts what is left. Its users must have ended. */
  async reboot(): Promise<void> {
    await this.cutNow();
    await unmountWhenIdle(this.folder);
    await run('umount', ['--lazy', this.#device]);
    await this.#mount();
  }

  async remove(): Promise<void> {
    await this.cutNow();
    for (const path of [this.folder, this.#device]) await run('umount', ['--lazy', path]).catch(() => {});
    rmSync(this.#place, { recursive: true, force: true });
  }

  async #mount(): Promise<void> {
    const seed = String(this.#random.uint32());
    const disk = spawnBound(buildDisk()!, [this.#image, this.#device, seed], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    // The disk may have cut its power by itself when it is told to.
    disk.stdin.on('error', () => {});
    const lines = createInterface({ input: disk.stdout })[Symbol.asyncIterator]();
    if ((await lines.next()).value !== 'ready') throw new Error('the disk did not start');
    const gone = lines.next().then(({ value }) => {
      this.lostBlocks += Number(value);
    });
    this.#power = { control: disk.stdin, gone };
    await run('mount', ['-o', 'loop', this.#device, this.folder]);
  }
}

/**
 * A child of a killed process may hold a file a little longer. A lazy unmount would then keep the file
 * system's id, which XFS and btrfs refuse to see twice.
 */
async function unmountWhenIdle(folder: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await run('umount', [folder]);
      return;
    } catch (error) {
      if (attempt === UNMOUNT_ATTEMPTS) throw error;
      await sleep(100);
    }
  }
}
