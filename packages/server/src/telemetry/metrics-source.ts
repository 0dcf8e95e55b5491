/** Metrics are pulled: a component keeps plain counters and reports them once per scrape. */
import type { HistogramSnapshot } from './histogram.ts';

/** Never changed. It is cheaper to report the same object each time. */
export type Labels = Readonly<Record<string, string>>;

/** A series that is reported more than once, as by several threads, gets the sum. */
export interface MetricsSink {
  /** @param name a counter or gauge of `catalogue.ts` */
  value(name: string, value: number, labels?: Labels): void;
  /** @param name a histogram of `catalogue.ts`, with the same buckets */
  histogram(name: string, histogram: HistogramSnapshot, labels?: Labels): void;
}

export interface MetricsSource {
  /** Awaited before `collect`, for a figure that takes more than one turn to compute. */
  prepare?(): Promise<void>;
  collect(sink: MetricsSink): void;
}
