/** Implements `Store.readEvents`. */

import { StoredEvent } from '../records/stored-event.ts';
import { CompactedError, type EventBatch, type StoreEvent, type UnfinishedRevision } from '../types.ts';
import type { ReadView } from './view.ts';

export function readEvents(
  view: ReadView,
  from: number,
  maxBytes: number,
  outOfTime: () => boolean,
  unfinished?: UnfinishedRevision,
): { batches: EventBatch[]; next: number } {
  if (from < view.compactRevision) throw new CompactedError('the revision was compacted');
  const last = unfinished?.events.at(-1)?.record;
  const resumes = last?.modRevision === from;
  let events: StoreEvent[] = resumes ? unfinished!.events : [];
  let revision = resumes ? from : 0;
  const batches: EventBatch[] = resumes ? [{ revision, events }] : [];
  if (unfinished !== undefined) unfinished.events = [];
  let bytes = 0;
  let next = Math.max(from, view.revision + 1);
  view.records.walk(from, resumes ? last.sub + 1 : 0, view.revision, (main, sub, frame) => {
    if (main !== revision) {
      if (revision !== 0 && (bytes >= maxBytes || outOfTime())) {
        next = main;
        return false;
      }
      revision = main;
      events = [];
      batches.push({ revision, events });
    } else if (unfinished !== undefined && bytes >= maxBytes) {
      unfinished.events = events;
      batches.pop();
      next = main;
      return false;
    }
    bytes += frame.end - frame.start;
    events.push(new StoredEvent(frame, sub).retain());
    return true;
  });
  return { batches, next };
}
