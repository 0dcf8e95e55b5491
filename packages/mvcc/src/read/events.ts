/** Implements `Store.readEvents`. */
import { CompactedError, type EventBatch, type StoreEvent } from '../types.ts';
import { StoredEvent } from './stored-event.ts';
import type { ReadView } from './view.ts';

export function readEvents(
  view: ReadView,
  from: number,
  maxBytes: number,
  outOfTime: () => boolean,
): { batches: EventBatch[]; next: number } {
  if (from < view.compactRevision) throw new CompactedError('the revision was compacted');
  const batches: EventBatch[] = [];
  let events: StoreEvent[] = [];
  let revision = 0;
  let bytes = 0;
  let next = Math.max(from, view.revision + 1);
  view.records.walk(from, 0, view.revision, (main, sub, frame) => {
    if (main !== revision) {
      if (revision !== 0 && (bytes >= maxBytes || outOfTime())) {
        next = main;
        return false;
      }
      revision = main;
      events = [];
      batches.push({ revision, events });
    }
    bytes += frame.end - frame.start;
    events.push(new StoredEvent(frame, sub).retain());
    return true;
  });
  return { batches, next };
}
