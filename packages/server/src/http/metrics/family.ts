/**
 * The series of one metric, and their text.
 *
 * Formatting blocks the member, and is too rare for its code to be optimised. Few of its lines differ from
 * those of the last one, so prom-client is asked to format only these.
 */
import { type Metric, Registry } from 'prom-client';
import type { HistogramSnapshot } from '../../runtime/histogram.ts';
import type { Labels } from '../../runtime/metrics-source.ts';
import type { MetricInfo } from './catalogue.ts';

/** The first three fields are prom-client's. It remembers the text of each `sharedLabels` object. */
interface Sample {
  readonly metricName: string;
  readonly sharedLabels: Labels;
  value: number;
  /** The value in `line`; NaN at first. */
  formattedValue: number;
  line: string;
}

interface Series {
  readonly samples: readonly Sample[];
  /** The last scrape that has reported it. */
  scrape: number;
}

/** `# HELP` and `# TYPE`. */
const HEAD_LINES = 2;

/** A text from `Buffer.from` would keep a whole slab of Node's pool alive. */
const encoder = new TextEncoder();

export class MetricFamily {
  readonly #registry = new Registry();
  readonly #name: string;
  readonly #series = new Map<string, Series>();
  #scrape = 0;
  #changed: Sample[] = [];
  #text: Uint8Array | null = null;

  constructor({ name, type, help }: MetricInfo) {
    this.#name = name;
    const metric = { name, get: () => ({ name, type, help, values: this.#changed }) };
    this.#registry.registerMetric(metric as unknown as Metric);
  }

  beginScrape(): void {
    this.#scrape++;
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

  endScrape(): void {
    const { size } = this.#series;
    this.#changed = [];
    this.#series.forEach(({ samples, scrape }, id) => {
      if (scrape !== this.#scrape) this.#series.delete(id);
      else
        for (const sample of samples) if (sample.value !== sample.formattedValue) this.#changed.push(sample);
    });
    if (this.#changed.length > 0 || this.#series.size < size) this.#text = null;
  }

  /** The last result of `format`, unless a scrape has changed something since. */
  get text(): Uint8Array | null {
    return this.#text;
  }

  /** The text in UTF-8, which ends with an empty line. */
  async format(): Promise<Uint8Array> {
    const lines = (await this.#registry.getSingleMetricAsString(this.#name)).split('\n');
    for (const [at, line] of lines.splice(HEAD_LINES).entries()) {
      const sample = this.#changed[at]!;
      sample.line = line;
      sample.formattedValue = sample.value;
    }
    for (const { samples } of this.#series.values()) for (const { line } of samples) lines.push(line);
    this.#text = encoder.encode(`${lines.join('\n')}\n\n`);
    return this.#text;
  }

  #report(labels: Labels, bounds: readonly number[] | null): readonly Sample[] {
    const id = idOf(labels);
    let series = this.#series.get(id);
    if (series === undefined) {
      series = { samples: samplesOf(this.#name, labels, bounds), scrape: this.#scrape };
      this.#series.set(id, series);
    }
    if (series.scrape !== this.#scrape) for (const sample of series.samples) sample.value = 0;
    series.scrape = this.#scrape;
    return series.samples;
  }
}

const ids = new WeakMap<Labels, string>();

function idOf(labels: Labels): string {
  let id = ids.get(labels);
  if (id === undefined) {
    id = JSON.stringify(labels);
    ids.set(labels, id);
  }
  return id;
}

/** @param bounds null unless it is a histogram */
function samplesOf(name: string, labels: Labels, bounds: readonly number[] | null): Sample[] {
  // In the order of Go's client, for scripts that search the text.
  const sorted = Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
  const sample = (suffix: string, more?: Labels): Sample => ({
    metricName: name + suffix,
    sharedLabels: { ...sorted, ...more },
    value: 0,
    formattedValue: Number.NaN,
    line: '',
  });
  if (bounds === null) return [sample('')];
  const buckets = [...bounds.map(boundText), '+Inf'].map((le) => sample('_bucket', { le }));
  return [...buckets, sample('_sum'), sample('_count')];
}

/** As Go's client spells it: to Prometheus 2, `1048576` and `1.048576e+06` are different buckets. */
function boundText(bound: number): string {
  if (bound === 0 || (bound >= 1e-4 && bound < 1e6)) return String(bound);
  return bound.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
}
