/**
 * Lets the other thread keep the parts that many large responses have in common, such as a cached list.
 *
 * Each response would otherwise have a copy there until its client has read it: 800 MB when 400 clients ask
 * for the same 2 MB. Parts are told apart by identity, so nothing is compared.
 */
import type { TransportEnv } from '../options.ts';
import type { RecordChannel } from './channel.ts';
import { Kind } from './protocol.ts';

/** A kept part is forgotten after a whole period without use. */
const PERIOD_MS = 250;
/** A smaller part is cheaper to copy again than to look up. */
const MIN_PART_BYTES = 1024;
/** A part crosses in one piece. */
const MAX_PART_BYTES = 4 * 1024 * 1024;
const MAX_KEPT_BYTES = 32 * 1024 * 1024;

interface KeptPart {
  readonly id: number;
  /** The part's own length turns 0 if its owner frees it. */
  readonly bytes: number;
  isUsed: boolean;
}

export class HotParts {
  readonly #channel: Pick<RecordChannel, 'write'>;
  readonly #env: Pick<TransportEnv, 'setTimer'>;
  readonly #kept = new Map<Uint8Array, KeptPart>();
  /** The parts that were copied in this period. */
  #seen = new WeakSet<Uint8Array>();
  #keptBytes = 0;
  #nextId = 0;
  #timer: { cancel(): void } | null = null;

  constructor(channel: Pick<RecordChannel, 'write'>, env: Pick<TransportEnv, 'setTimer'>) {
    this.#channel = channel;
    this.#env = env;
  }

  has(part: Uint8Array): boolean {
    return this.#kept.has(part);
  }

  /**
   * Notes a use of the part. At the second in a period, it is sent to be kept.
   * @returns the value for a KEPT_PIECE record; null if the caller has to copy the part
   */
  use(part: Uint8Array): number | null {
    if (part.length < MIN_PART_BYTES || part.length > MAX_PART_BYTES) return null;
    this.#timer ??= this.#env.setTimer(PERIOD_MS, this.#endPeriod);
    const kept = this.#kept.get(part);
    if (kept !== undefined) {
      kept.isUsed = true;
      return kept.id;
    }
    if (this.#seen.has(part) && this.#keptBytes + part.length <= MAX_KEPT_BYTES) return this.#keep(part);
    this.#seen.add(part);
    return null;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #keep(part: Uint8Array): number {
    const id = this.#nextId;
    this.#nextId = (id + 1) % 2 ** 32;
    this.#kept.set(part, { id, bytes: part.length, isUsed: true });
    this.#keptBytes += part.length;
    this.#channel.write(Kind.KEEP, 0, id, part);
    return id;
  }

  readonly #endPeriod = (): void => {
    this.#seen = new WeakSet();
    for (const [part, kept] of this.#kept) {
      if (kept.isUsed) kept.isUsed = false;
      else {
        this.#kept.delete(part);
        this.#keptBytes -= kept.bytes;
        this.#channel.write(Kind.FORGET, 0, kept.id);
      }
    }
    this.#timer = this.#kept.size === 0 ? null : this.#env.setTimer(PERIOD_MS, this.#endPeriod);
  };
}
