/** Lets the steps that queued up during one write share the next (thesis §10.2.2). */
import type { Entry } from '../types.ts';
import type { DriverStorage, SaveStep } from './contracts.ts';

interface WaitingStep extends SaveStep {
  readonly done: (error: Error | null) => void;
}

export class GroupCommit {
  readonly #storage: DriverStorage;
  readonly #waiting: WaitingStep[] = [];
  #isSaving = false;

  constructor(storage: DriverStorage) {
    this.#storage = storage;
  }

  /** @param done called in the order of the steps. After a failure, nothing more is saved. */
  async add({ snapshot, entries, hardState, mustSync }: SaveStep, done: WaitingStep['done']): Promise<void> {
    this.#waiting.push({ snapshot, entries, hardState, mustSync, done });
    if (this.#isSaving) return;
    this.#isSaving = true;
    // Lets the caller end its round first.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const group = takeGroup(this.#waiting);
      const merged = mergeGroup(group);
      try {
        if (merged.snapshot !== null || merged.entries.length > 0 || merged.hardState !== null) {
          await this.#storage.save(merged);
        }
      } catch (error) {
        return group[0]!.done((error as Error | null) ?? new Error('a save has failed'));
      }
      for (const saved of group) saved.done(null);
    }
    this.#isSaving = false;
  }

  dropWaiting(): void {
    this.#waiting.length = 0;
  }
}

/** Removes the next steps that can be saved as one. A snapshot replaces the log, so it is saved alone. */
export function takeGroup<Step extends SaveStep>(queue: Step[]): Step[] {
  const snapshotAt = queue.findIndex(({ snapshot }) => snapshot !== null);
  return queue.splice(0, snapshotAt < 0 ? queue.length : Math.max(snapshotAt, 1));
}

/** The one step that leaves what a group would leave, if it were saved step by step. */
export function mergeGroup(group: readonly SaveStep[]): SaveStep {
  const entries: Entry[] = [];
  for (const step of group) {
    for (const entry of step.entries) {
      // A new leader may have replaced entries that are not saved yet.
      while (entries.length > 0 && entries.at(-1)!.index >= entry.index) entries.pop();
      entries.push(entry);
    }
  }
  return {
    snapshot: group[0]?.snapshot ?? null,
    entries,
    hardState: group.findLast(({ hardState }) => hardState !== null)?.hardState ?? null,
    mustSync: group.some(({ mustSync }) => mustSync),
  };
}
