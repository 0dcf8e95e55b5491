/**
 * Keeps a committed removal of a member from being applied until the commit index that covers it is durable.
 *
 * Applying it sends that member away for good. If a crash then lost the commit index, the last of two
 * voters would need the vote of the one that has gone, and could never lead again.
 */
import { decodeConfChange, type Entry, EntryType, type Ready } from '@quorate/raft';

export class CommitGate {
  readonly #recoveredCommit: number;
  readonly #apply: (entries: readonly Entry[]) => void;
  /** In log order. `sequence` is that of the `Ready` which has to be durable first. */
  #held: { readonly sequence: number; readonly entries: readonly Entry[] }[] = [];

  /** @param recoveredCommit the commit index that the log had at the start */
  constructor(recoveredCommit: number, apply: (entries: readonly Entry[]) => void) {
    this.#recoveredCommit = recoveredCommit;
    this.#apply = apply;
  }

  /**
   * Applies the committed entries now, or holds them back. The caller syncs a `Ready` that commits a change.
   */
  pass({ sequence, committedEntries: entries }: Pick<Ready, 'sequence' | 'committedEntries'>): void {
    const removes = entries.some((entry) => isRemoval(entry) && entry.index > this.#recoveredCommit);
    const awaited = removes ? sequence : this.#held.at(-1)?.sequence;
    if (awaited === undefined) this.#apply(entries);
    else this.#held.push({ sequence: awaited, entries });
  }

  /** Reports that every `Ready` up to `sequence` is durable. */
  persisted(sequence: number): void {
    while (this.#held.length > 0 && this.#held[0]!.sequence <= sequence)
      this.#apply(this.#held.shift()!.entries);
  }

  /** Drops what is held, because a snapshot supersedes it. */
  clear(): void {
    this.#held = [];
  }
}

function isRemoval({ type, data }: Entry): boolean {
  return (
    type === EntryType.confChange && decodeConfChange(data).steps.some(({ kind }) => kind === 'remove-node')
  );
}
