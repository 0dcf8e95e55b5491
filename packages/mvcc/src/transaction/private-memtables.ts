/**
 * The memtables of one long transaction. They stand in for the store's empty ones while it runs, are taken
 * out while it is suspended, and stay when it commits. So reads need not tell its changes from others.
 */
import { HeadLayer } from '../memtable/head-layer.ts';
import { RecordSegment } from '../memtable/record-segment.ts';
import type { ReadView } from '../read/view.ts';
import { StoredEvent } from '../records/stored-event.ts';
import type { EventBatch } from '../types.ts';

export class PrivateMemtables {
  readonly #view: ReadView;
  /** These three are whichever the view does not have at present. */
  #layer = new HeadLayer();
  #segment = new RecordSegment();
  #revision: number;
  /** They stay valid for good, so that nobody has to copy them all in the turn of the commit. */
  readonly #events: StoredEvent[] = [];
  #eventBytes = 0;

  /** All heads and records must have been flushed. */
  constructor(view: ReadView) {
    this.#view = view;
    this.#revision = view.revision;
    view.heads.retireActive();
  }

  /** Puts them into the view, or takes them out again. */
  swap(): void {
    const view = this.#view;
    [view.heads.active, this.#layer] = [this.#layer, view.heads.active];
    [view.revision, this.#revision] = [this.#revision, view.revision];
    this.#segment = view.records.replaceActive(this.#segment);
    view.heads.reverted();
  }

  /** Call after each change. */
  noteChange(): void {
    const segment = this.#view.records.active;
    const sub = this.#events.length;
    const frame = segment.frame(sub);
    const event = new StoredEvent(frame, sub);
    segment.share(frame.bytes);
    this.#events.push(event);
    this.#eventBytes += event.length;
  }

  /** Tells the range cache of the changes, and returns them. The memtables must be in the view. */
  publish(): EventBatch {
    const { heads, rangeCache, revision } = this.#view;
    rangeCache.changedWhere((low, high) => heads.active.hasKeyBetween(low, high), revision);
    return { revision, events: this.#events, lastingBytes: this.#eventBytes };
  }
}
