/**
 * Lets the gets of one turn share the copy of a large value. A thousand clients that read the same megabyte
 * would otherwise take a gigabyte until it is sent.
 */
import type { KeyRecord } from '@quorate/mvcc';
import type { TurnClock } from '@quorate/runtime';

export class SharedValue {
  readonly record: KeyRecord;
  users = 1;

  constructor(record: KeyRecord) {
    this.record = record;
  }

  /** Each user calls this once at most. If one never does, the bytes are garbage-collected. */
  readonly release = (): void => {
    if (--this.users === 0) this.record.release?.();
  };
}

export class SharedValues {
  readonly #clock: Pick<TurnClock, 'afterPoll'>;
  readonly #byRevision = new Map<string, SharedValue>();

  constructor(clock: Pick<TurnClock, 'afterPoll'>) {
    this.#clock = clock;
  }

  /** Becomes a user of the same record if it is loaded already. It does not load `record`. */
  join(record: KeyRecord): SharedValue | null {
    const shared = this.#byRevision.size === 0 ? undefined : this.#byRevision.get(nameOf(record));
    if (shared === undefined || shared.users === 0) return null;
    shared.users++;
    return shared;
  }

  /** Becomes the first user of a record that has its value. */
  offer(record: KeyRecord): SharedValue {
    if (this.#byRevision.size === 0) this.#clock.afterPoll(() => this.#byRevision.clear());
    const shared = new SharedValue(record);
    this.#byRevision.set(nameOf(record), shared);
    return shared;
  }
}

function nameOf({ modRevision, sub }: KeyRecord): string {
  return `${modRevision}.${sub}`;
}
