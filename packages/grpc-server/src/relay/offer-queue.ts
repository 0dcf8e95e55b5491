/**
 * Decides when the large responses of one `CallLane` are pulled from the other thread.
 *
 * Responses often share their bytes, which copying them all at once would multiply. One at a time would cost
 * each a turn of the other thread. So they go in order, within a window.
 */

const WINDOW_BYTES = 2 * 1024 * 1024;

export interface Offer {
  readonly bytes: number;
  pull(): void;
}

interface Lane {
  readonly waiting: Set<Offer>;
  pulledBytes: number;
}

export class OfferQueue {
  readonly #short: Lane = { waiting: new Set(), pulledBytes: 0 };
  /** Those that exceed the window take many turns. They go one by one, beside the others. */
  readonly #long: Lane = { waiting: new Set(), pulledBytes: 0 };

  /** @returns what to call, once, when the response has arrived or its call has ended */
  add(offer: Offer): () => void {
    const lane = offer.bytes > WINDOW_BYTES ? this.#long : this.#short;
    lane.waiting.add(offer);
    advance(lane);
    return () => {
      if (!lane.waiting.delete(offer)) lane.pulledBytes -= offer.bytes;
      advance(lane);
    };
  }
}

function advance(lane: Lane): void {
  for (const offer of lane.waiting) {
    if (lane.pulledBytes > 0 && lane.pulledBytes + offer.bytes > WINDOW_BYTES) return;
    lane.waiting.delete(offer);
    lane.pulledBytes += offer.bytes;
    offer.pull();
  }
}
