/** A histogram with fixed buckets. `observe` does not allocate, so hot paths may call it. */
import type { Labels, MetricsSink } from './metrics-source.ts';

/** `count` upper bounds, each `factor` times the one before. */
export function exponentialBuckets(start: number, factor: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => start * factor ** index);
}

/** What a scrape reads of a histogram. */
export interface HistogramSnapshot {
  readonly bounds: readonly number[];
  /** The number of values in each bucket, the overflow bucket last. */
  readonly counts: ArrayLike<number>;
  readonly sum: number;
}

export class Histogram implements HistogramSnapshot {
  /** Ascending upper bounds; larger values go to an overflow bucket. */
  readonly bounds: readonly number[];
  readonly #counts: Float64Array;
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    const { bounds } = this;
    let index = 0;
    while (index < bounds.length && value > bounds[index]!) index++;
    this.#counts[index]! += 1;
    this.#sum += value;
  }

  get count(): number {
    return this.#counts.reduce((total, count) => total + count);
  }

  get sum(): number {
    return this.#sum;
  }

  get counts(): ArrayLike<number> {
    return this.#counts;
  }
}

/** A histogram with the label `success`. As in etcd, a series appears with its first observation. */
export class OutcomeHistograms {
  readonly #bounds: readonly number[];
  #succeeded: Histogram | null = null;
  #failed: Histogram | null = null;

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
  }

  observe(isOk: boolean, value: number): void {
    if (isOk) this.#succeeded ??= new Histogram(this.#bounds);
    else this.#failed ??= new Histogram(this.#bounds);
    (isOk ? this.#succeeded : this.#failed)?.observe(value);
  }

  collect(sink: MetricsSink, name: string, labels: Labels): void {
    if (this.#succeeded !== null) sink.histogram(name, this.#succeeded, { ...labels, success: 'true' });
    if (this.#failed !== null) sink.histogram(name, this.#failed, { ...labels, success: 'false' });
  }
}
