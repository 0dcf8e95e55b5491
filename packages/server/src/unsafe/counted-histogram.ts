/**
 * A histogram of prom-client that takes buckets which were counted elsewhere. The library can only observe
 * single values, so this replaces the undocumented method through which its registry reads a histogram.
 *
 * Gain: This is needed for correctness. Values are also observed in other threads, and before prom-client is
 * loaded. And Prometheus 2 compares bounds as text, so they must be spelled as by etcd.
 *
 * Fallback: There is none. If the method is renamed, histograms have no series.
 *
 * Test: `http/metrics/registry.test.ts` fails if they have none.
 */
import { Histogram, type HistogramConfiguration } from 'prom-client';
import type { HistogramSnapshot } from '../telemetry/histogram.ts';
import type { Labels } from '../telemetry/metrics-source.ts';

interface Series {
  readonly labels: Labels;
  readonly bounds: readonly number[];
  readonly counts: number[];
  sum: number;
}

interface Sample {
  readonly metricName: string;
  readonly sharedLabels: Labels;
  readonly value: number;
}

export class CountedHistogram extends Histogram {
  readonly #name: string;
  readonly #help: string;
  readonly #series = new Map<string, Series>();

  constructor(config: HistogramConfiguration<string>) {
    super(config);
    this.#name = config.name;
    this.#help = config.help;
  }

  clear(): void {
    this.#series.clear();
  }

  /** Adds to the series with these labels, whose bounds must be the same. */
  add(labels: Labels, { bounds, counts, sum }: HistogramSnapshot): void {
    const series = this.#series.getOrInsert(JSON.stringify(labels), { labels, bounds, counts: [], sum: 0 });
    for (let at = 0; at <= bounds.length; at++) series.counts[at] = (series.counts[at] ?? 0) + counts[at]!;
    series.sum += sum;
  }

  getForPromString(): { name: string; help: string; type: 'histogram'; values: Sample[] } {
    const name = this.#name;
    const values: Sample[] = [];
    for (const { labels, bounds, counts, sum } of this.#series.values()) {
      let total = 0;
      for (const [at, count] of counts.entries()) {
        total += count;
        const sharedLabels = { ...labels, le: boundText(bounds[at]) };
        values.push({ metricName: `${name}_bucket`, sharedLabels, value: total });
      }
      values.push({ metricName: `${name}_sum`, sharedLabels: labels, value: sum });
      values.push({ metricName: `${name}_count`, sharedLabels: labels, value: total });
    }
    return { name, help: this.#help, type: 'histogram', values };
  }
}

/**
 * Spells a bound as Go's client does: to Prometheus 2, `1048576` and `1.048576e+06` are different buckets.
 */
function boundText(bound: number | undefined): string {
  if (bound === undefined) return '+Inf';
  if (bound === 0 || (bound >= 1e-4 && bound < 1e6)) return String(bound);
  return bound.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
}
