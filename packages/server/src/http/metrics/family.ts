/**
 * The series of one metric, in the form that prom-client's registry takes.
 *
 * A scrape blocks the member, and formatting labels is most of it. prom-client remembers the text of each
 * `sharedLabels` object, so a series keeps its samples for as long as every scrape reports it.
 */
import type { MetricInfo } from './catalogue.ts';
import type { HistogramSnapshot } from './histogram.ts';
import type { Labels } from './source.ts';

interface Sample {
  readonly metricName: string;
  readonly sharedLabels: Labels;
  value: number;
}

interface Series {
  readonly samples: readonly Sample[];
  isReported: boolean;
}

export class MetricFamily {
  readonly name: string;
  readonly #info: MetricInfo;
  readonly #series = new Map<string, Series>();

  constructor(info: MetricInfo) {
    this.name = info.name;
    this.#info = info;
  }

  /** Begins a scrape. */
  reset(): void {
    for (const series of this.#series.values()) {
      series.isReported = false;
      for (const sample of series.samples) sample.value = 0;
    }
  }

  addValue(value: number, labels: Labels): void {
    this.#report(labels, null)[0]!.value += value;
  }

  addHistogram({ bounds, counts, sum }: HistogramSnapshot, labels: Labels): void {
    const samples = this.#report(labels, bounds);
    let total = 0;
    for (let bucket = 0; bucket <= bounds.length; bucket++) {
      total += counts[bucket]!;
      samples[bucket]!.value += total;
    }
    samples.at(-2)!.value += sum;
    samples.at(-1)!.value += total;
  }

  /** Ends a scrape. prom-client calls it. */
  get() {
    const values: Sample[] = [];
    for (const [id, { samples, isReported }] of this.#series) {
      if (isReported) values.push(...samples);
      else this.#series.delete(id);
    }
    const { name, type, help } = this.#info;
    return { name, type, help, values };
  }

  #report(labels: Labels, bounds: readonly number[] | null): readonly Sample[] {
    const id = JSON.stringify(labels);
    let series = this.#series.get(id);
    if (series === undefined) {
      series = { samples: samplesOf(this.name, labels, bounds), isReported: true };
      this.#series.set(id, series);
    }
    series.isReported = true;
    return series.samples;
  }
}

/** @param bounds null unless it is a histogram */
function samplesOf(name: string, labels: Labels, bounds: readonly number[] | null): Sample[] {
  const sample = (suffix: string, more?: Labels): Sample => ({
    metricName: name + suffix,
    sharedLabels: { ...labels, ...more },
    value: 0,
  });
  if (bounds === null) return [sample('')];
  const buckets = [...bounds, '+Inf'].map((bound) => sample('_bucket', { le: String(bound) }));
  return [...buckets, sample('_sum'), sample('_count')];
}
