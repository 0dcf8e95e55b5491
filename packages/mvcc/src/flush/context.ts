import type { StoreLimits, StoreOptions } from '../options.ts';
import type { ReadView } from '../read/view.ts';
import type { WriterJob, WriterResult } from '../writer/jobs.ts';

/** What the flusher shares with the background tasks that it drives. */
export interface FlushContext
  extends Pick<StoreOptions, 'monotonicMs' | 'afterPoll' | 'setTimer' | 'onCompaction'> {
  readonly view: ReadView;
  readonly limits: StoreLimits;
  /** Runs a writer job. `done` is not called after a failure, or once a snapshot replaces this state. */
  submit(job: WriterJob, done: (result: WriterResult) => void): void;
  /** Starts whatever background work is due. */
  advance(): void;
}

/** Removes and returns the items that match. */
export function takeWhere<T>(items: T[], matches: (item: T) => boolean): T[] {
  const taken: T[] = [];
  for (const item of items.splice(0)) (matches(item) ? taken : items).push(item);
  return taken;
}
