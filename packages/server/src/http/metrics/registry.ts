/** Renders `/metrics`. prom-client only formats the text: values are read from the sources at scrape time. */
import { type Metric, Registry } from 'prom-client';
import { METRICS, type MetricInfo } from './catalogue.ts';
import type { HistogramSnapshot } from './histogram.ts';
import type { Labels, MetricsSink, MetricsSource } from './source.ts';

interface Sample {
  readonly metricName: string;
  readonly labels: Labels;
  value: number;
}

export class MetricsRegistry implements MetricsSink {
  readonly #registry = new Registry();
  readonly #sources: readonly MetricsSource[];
  readonly #samples = new Map<string, Map<string, Sample>>();
  #inFlight = 0;
  readonly #served = { 200: 0, 500: 0 };

  /** @param sources read at each scrape: more may be added later */
  constructor(sources: readonly MetricsSource[]) {
    this.#sources = sources;
    for (const info of METRICS) {
      this.#registry.registerMetric(asMetric(info, () => [...this.#samples.get(info.name)!.values()]));
    }
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  async text(): Promise<string> {
    this.#inFlight++;
    try {
      await Promise.all(this.#sources.map((source) => source.prepare?.()));
      const text = await this.#render();
      this.#served[200]++;
      return text;
    } catch (error) {
      this.#served[500]++;
      throw error;
    } finally {
      this.#inFlight--;
    }
  }

  #render(): Promise<string> {
    for (const { name } of METRICS) this.#samples.set(name, new Map());
    this.value('promhttp_metric_handler_requests_in_flight', this.#inFlight);
    for (const [code, count] of Object.entries(this.#served)) {
      this.value('promhttp_metric_handler_requests_total', count, { code });
    }
    for (const source of this.#sources) source.collect(this);
    // prom-client takes all samples synchronously, so concurrent scrapes do not mix.
    return this.#registry.metrics();
  }

  value(name: string, value: number, labels: Labels = {}): void {
    this.#add(name, name, labels, value);
  }

  histogram(name: string, histogram: HistogramSnapshot, labels: Labels = {}): void {
    const { bounds, counts } = histogram;
    let total = 0;
    for (const [index, bound] of bounds.entries()) {
      total += counts[index]!;
      this.#add(name, `${name}_bucket`, { ...labels, le: String(bound) }, total);
    }
    total += counts[bounds.length]!;
    this.#add(name, `${name}_bucket`, { ...labels, le: '+Inf' }, total);
    this.#add(name, `${name}_sum`, labels, histogram.sum);
    this.#add(name, `${name}_count`, labels, total);
  }

  #add(name: string, metricName: string, labels: Labels, value: number): void {
    const samples = this.#samples.get(name);
    if (samples === undefined) throw new Error('a source names a metric that is not in the catalogue');
    const series = metricName + JSON.stringify(labels);
    const known = samples.get(series);
    if (known === undefined) samples.set(series, { metricName, labels, value });
    else known.value += value;
  }
}

/** The minimal object that prom-client's registry accepts as a metric. */
function asMetric({ name, type, help, labels }: MetricInfo, samples: () => readonly Sample[]): Metric {
  const metric = {
    name,
    labelNames: labels,
    get: () => Promise.resolve({ name, type, help, values: samples(), aggregator: 'sum' }),
    reset() {},
  };
  return metric as unknown as Metric;
}
