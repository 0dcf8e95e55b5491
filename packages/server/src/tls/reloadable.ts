/**
 * A value parsed from files, replaced when their contents change and kept when the new contents are unusable.
 *
 * Contents are compared because file events and timestamps miss changes: Kubernetes swaps a symbolic link
 * to the folder, and network file systems send no events.
 */
import { readFile } from 'node:fs/promises';
import { ConfigError } from '../config/errors.ts';
import type { Logger } from '../env.ts';

export interface ReloadableSource<T> {
  readonly paths: readonly string[];
  /** Takes the contents in the order of `paths`. @throws Error when they are unusable */
  parse(...contents: Buffer[]): T;
  /** Throws when a well-formed value must not replace the current one yet. */
  checkReplacement?(value: T): void;
}

export class Reloadable<T> {
  readonly #source: ReloadableSource<T>;
  #contents: readonly Buffer[];
  #value: T;
  #failure: string | null = null;

  /** @throws ConfigError */
  static async load<T>(source: ReloadableSource<T>): Promise<Reloadable<T>> {
    try {
      return new Reloadable(source, await readAll(source.paths));
    } catch (cause) {
      throw new ConfigError(`cannot load ${source.paths.join(' and ')}: ${(cause as Error).message}`, {
        cause,
      });
    }
  }

  private constructor(source: ReloadableSource<T>, contents: readonly Buffer[]) {
    this.#source = source;
    this.#contents = contents;
    this.#value = source.parse(...contents);
  }

  get value(): T {
    return this.#value;
  }

  /** Whether the value in force is the one that the files held at the last look. */
  get isCurrent(): boolean {
    return this.#failure === null;
  }

  /** Calls `onChange` as soon as the value has changed. A failure is logged once, not at every attempt. */
  async reload(log: Logger, onChange: () => void): Promise<void> {
    const files = this.#source.paths;
    try {
      const contents = await readAll(files);
      if (contents.some((content, index) => !content.equals(this.#contents[index]!))) {
        const value = this.#source.parse(...contents);
        this.#source.checkReplacement?.(value);
        this.#value = value;
        onChange();
        this.#contents = contents;
        log.log('info', 'reloaded TLS files', { files });
      }
      this.#failure = null;
    } catch (error) {
      const reason = (error as Error).message;
      if (reason === this.#failure) return;
      this.#failure = reason;
      log.log('warn', 'cannot reload TLS files; the previous ones stay in force', { files, reason });
    }
  }
}

/** One at a time: on a hung mount each read holds a thread of the pool that the WAL needs too. */
async function readAll(paths: readonly string[]): Promise<Buffer[]> {
  const contents: Buffer[] = [];
  for (const path of paths) contents.push(await readFile(path));
  return contents;
}
