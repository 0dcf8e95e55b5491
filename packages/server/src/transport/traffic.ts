/**
 * Traffic counters for one peer.
 *
 * Bytes are counted in the direction from the member that opened the stream or call, so one side's
 * `sentBytes` is the other's `receivedBytes`. Round trips are measured on the control channel, which
 * elections depend on.
 */
import { exponentialBuckets, Histogram } from '../telemetry/histogram.ts';

/** The weight of a new round trip in the smoothed one, as in etcd and RFC 6298. */
const SMOOTHING = 1 / 8;

export class PeerTraffic {
  sentBytes = 0;
  receivedBytes = 0;
  /** Messages on the connection that carries the log. */
  sentAppends = 0;
  receivedAppends = 0;
  /** Messages that were dropped, and snapshots that failed. */
  sentFailures = 0;
  /** Streams ended for a protocol violation, and snapshots that failed. */
  receivedFailures = 0;
  /** Lost connections of the control channel. */
  disconnects = 0;
  /** Smoothed, in seconds; etcd's buckets, as for all histograms here. */
  readonly roundTrips = new Histogram(exponentialBuckets(0.0001, 2, 16));
  /** Single round trips, as `/v2/stats/leader` shows them. */
  readonly latencyMs = new RunningStatistics();
  readonly snapshotsSent = new Transfers();
  readonly snapshotsReceived = new Transfers();
  #smoothedMs: number | null = null;

  /** etcd's alert on the 99th percentile expects smoothed values, and would fire for a member's pauses. */
  observeRoundTrip(durationMs: number): void {
    const before = this.#smoothedMs ?? durationMs;
    this.#smoothedMs = before + SMOOTHING * (durationMs - before);
    this.roundTrips.observe(this.#smoothedMs / 1_000);
    this.latencyMs.observe(durationMs);
  }
}

/** Snapshots in one direction. */
export class Transfers {
  inFlight = 0;
  succeeded = 0;
  failed = 0;
  readonly seconds = new Histogram(exponentialBuckets(0.1, 2, 10));

  /** @returns a function that records the outcome; only its first call counts */
  begin(nowMs: number): (succeeded: boolean, endMs: number) => void {
    this.inFlight++;
    let ended = false;
    return (succeeded, endMs) => {
      if (ended) return;
      ended = true;
      this.inFlight--;
      if (succeeded) {
        this.succeeded++;
        this.seconds.observe((endMs - nowMs) / 1_000);
      } else this.failed++;
    };
  }
}

/** Snapshots from any peer that were saved, in seconds. */
export class SnapshotSaves {
  readonly total = new Histogram(exponentialBuckets(0.1, 2, 10));
  /** From the arrival of the last byte until the store is durable. */
  readonly sync = new Histogram(exponentialBuckets(0.001, 2, 14));

  observe(startMs: number, arrivedMs: number, endMs: number): void {
    this.total.observe((endMs - startMs) / 1_000);
    this.sync.observe((endMs - arrivedMs) / 1_000);
  }
}

class RunningStatistics {
  #count = 0;
  #sum = 0;
  #sumOfSquares = 0;
  #current = 0;
  #minimum = 0;
  #maximum = 0;

  observe(value: number): void {
    this.#minimum = this.#count++ === 0 ? value : Math.min(this.#minimum, value);
    this.#maximum = Math.max(this.#maximum, value);
    this.#current = value;
    this.#sum += value;
    this.#sumOfSquares += value ** 2;
  }

  /** All zero before the first value. */
  summary(): Record<'current' | 'average' | 'standardDeviation' | 'minimum' | 'maximum', number> {
    const count = Math.max(1, this.#count);
    const average = this.#sum / count;
    const standardDeviation = Math.sqrt(Math.max(0, this.#sumOfSquares / count - average ** 2));
    return {
      current: this.#current,
      average,
      standardDeviation,
      minimum: this.#minimum,
      maximum: this.#maximum,
    };
  }
}
