/**
 * Reads snapshots back before retention relies on them, and remembers the outcome: each may be gigabytes.
 *
 * A file that the storage does not deliver may be the victim of an outage. So it counts as damaged only if
 * another can be read, and only until it is back.
 */
import type { Snapshot } from './catalog.ts';
import { BackupFileError, readChecked } from './format.ts';
import type { BackupStorage } from './storage.ts';
import type { Tasks } from './tasks.ts';
import { isUndelivered } from './unreadable.ts';

/** A storage that refuses to delete is asked again within seconds, and for as long as it takes. */
const PROOF_LASTS_MS = 60 * 60_000;

export class ReadBack {
  readonly #storage: BackupStorage;
  readonly #tasks: Tasks;
  readonly #monotonicMs: () => number;
  /** By the path of the snapshot. */
  readonly #damage = new Map<string, BackupFileError>();
  #proof: { readonly path: string; readonly untilMs: number } | null = null;

  constructor(storage: BackupStorage, tasks: Tasks, monotonicMs: () => number) {
    this.#storage = storage;
    this.#tasks = tasks;
    this.#monotonicMs = monotonicMs;
  }

  wasFoundDamaged({ path }: Snapshot): boolean {
    return this.#damage.has(path);
  }

  /** Forgets the damage of those whose file can be read again. @returns whether there was any such */
  async reconsider(snapshots: readonly Snapshot[]): Promise<boolean> {
    const before = this.#damage.size;
    for (const { path } of snapshots) {
      const error = this.#damage.get(path);
      if (error !== undefined && isUndelivered(error) && (await this.#deliversAny([error.path])))
        this.#damage.delete(path);
    }
    return this.#damage.size < before;
  }

  /**
   * Reports a damaged one.
   * @param all the snapshots of its stream, of which there must be another
   * @throws if the storage fails
   */
  async isSound({ path, partPaths }: Snapshot, all: readonly Snapshot[]): Promise<boolean> {
    if (this.#proof?.path === path && this.#monotonicMs() < this.#proof.untilMs) return true;
    try {
      for (const file of [...partPaths, path]) {
        this.#tasks.checkCancelled();
        await readChecked(this.#storage, file);
      }
    } catch (error) {
      if (!(error instanceof BackupFileError)) throw error;
      const others = all.map((other) => other.path).filter((other) => other !== path);
      if (isUndelivered(error) && !(await this.#deliversAny(others)))
        throw new Error('the storage lists snapshots, but cannot read any', { cause: error });
      this.#tasks.report('read back a snapshot', error);
      this.#damage.set(path, error);
      return false;
    }
    this.#proof = { path, untilMs: this.#monotonicMs() + PROOF_LASTS_MS };
    return true;
  }

  async #deliversAny(paths: readonly string[]): Promise<boolean> {
    for (const path of paths) {
      this.#tasks.checkCancelled();
      if ((await this.#storage.get(path).catch(() => null)) !== null) return true;
    }
    return false;
  }
}
