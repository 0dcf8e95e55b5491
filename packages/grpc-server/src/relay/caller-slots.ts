/**
 * Sends a connection's address, certificate name and metadata once instead of with every call.
 *
 * Metadata is compared by content: a client that sets deadlines sends a different header block each time.
 */
import type { RequestMetadata } from '../grpc/metadata.ts';
import { type CallerJson, toJson } from './protocol.ts';

export interface Caller {
  readonly peer: string;
  readonly peerCommonName: string;
  readonly metadata: RequestMetadata;
}

const SLOTS = 1024;
/** Larger callers are not remembered, and all use the one slot after the others. */
const MAX_REMEMBERED_BYTES = 4096;

export class CallerSlots {
  readonly #send: (slot: number, caller: Buffer) => void;
  readonly #callers: Caller[] = [];
  readonly #slotByPeer = new Map<string, number>();
  #next = 0;

  constructor(send: (slot: number, caller: Buffer) => void) {
    this.#send = send;
  }

  /** The dispatcher's slot that holds this caller. Valid until the next use of this method. */
  slotOf({ peer, peerCommonName, metadata }: Caller): number {
    let slot = this.#slotByPeer.get(peer);
    if (slot !== undefined) {
      const known = this.#callers[slot]!;
      if (known.peerCommonName === peerCommonName && known.metadata.equals(metadata)) return slot;
    }
    const json = toJson<CallerJson>([peer, peerCommonName, metadata.rawEntries()]);
    if (json.length > MAX_REMEMBERED_BYTES) slot = SLOTS;
    else {
      slot ??= this.#takeOldest(peer);
      this.#callers[slot] = { peer, peerCommonName, metadata };
    }
    this.#send(slot, json);
    return slot;
  }

  #takeOldest(peer: string): number {
    const slot = this.#next;
    this.#next = (slot + 1) % SLOTS;
    const evicted = this.#callers[slot];
    if (evicted !== undefined) this.#slotByPeer.delete(evicted.peer);
    this.#slotByPeer.set(peer, slot);
    return slot;
  }
}
