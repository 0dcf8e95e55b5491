/** Facts about a data folder that are kept as the names of empty files, so that none can be half written. */
import type { Disk } from '@quorate/wal';
import { createEmptyFile } from './data-folder.ts';

/** Changes are durable when they return, and throw DiskError. */
export class Markers {
  readonly directory: string;
  readonly #disk: Disk;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.directory = directory;
  }

  has(name: string): boolean {
    return this.#disk.exists(`${this.directory}/${name}`);
  }

  matching(pattern: RegExp): string[] {
    return this.#disk.list(this.directory).filter((name) => pattern.test(name));
  }

  add(name: string): void {
    createEmptyFile(this.#disk, this.directory, name);
  }

  /** Those that are absent are skipped. */
  remove(...names: string[]): void {
    const present = names.filter((name) => this.has(name));
    for (const name of present) this.#disk.remove(`${this.directory}/${name}`);
    if (present.length > 0) this.#disk.syncDirectory(this.directory);
  }
}
