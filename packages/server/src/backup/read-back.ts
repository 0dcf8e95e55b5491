/** Reads snapshots back before retention relies on them, and remembers the outcome: each may be gigabytes. */
import type { Snapshot } from './catalog.ts';
import { BackupFileError, readChecked } from './format.ts';
import type { BackupStorage } from './storage.ts';
import type { Tasks } from './tasks.ts';

/** A storage that refuses to delete is asked again within seconds, and for as long as it takes. */
const PROOF_LASTS_MS = 60 * 60_000;

export class ReadBack {
  readonly #storage: BackupStorage;
  readonly #tasks: Tasks;
  readonly #monotonicMs: () => number;
  readonly #damagedPaths = new Set<string>();
  #proof: { readonly path: string; readonly untilMs: number } | null = null;

  constructor(storage: BackupStorage, tasks: Tasks, monotonicMs: () => number) {
    this.#storage = storage;
    this.#tasks = tasks;
    this.#monotonicMs = monotonicMs;
  }

  wasFoundDamaged({ path }: Snapshot): boolean {
    return this.#damagedPaths.has(path);
  }

  /** Reports a damaged one. @throws if the storage fails */
  async isSound({ path, partPaths }: Snapshot): Promise<boolean> {
    if (this.#proof?.path === path && this.#monotonicMs() < this.#proof.untilMs) return true;
    try {
      for (const file of [...partPaths, path]) {
        this.#tasks.checkCancelled();
        await readChecked(this.#storage, file);
      }
    } catch (error) {
      if (!(error instanceof BackupFileError)) throw error;
      this.#tasks.report('read back a snapshot', error);
      this.#damagedPaths.add(path);
      return false;
    }
    this.#proof = { path, untilMs: this.#monotonicMs() + PROOF_LASTS_MS };
    return true;
  }
}
