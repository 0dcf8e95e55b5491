/** Renders `/metrics`. prom-client only formats the text: values are read from the sources at scrape time. */
import { type Metric, Registry } from 'prom-client';
import type { Env } from '../../env.ts';
import { yieldToEventLoop } from '../work-scheduler.ts';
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
  readonly #env: Pick<Env, 'afterPoll'>;
  readonly #samples = new Map<string, Map<string, Sample>>();
  #inFlight = 0;
  readonly #served = { 200: 0, 500: 0 };
  /** The rendering that began last. */
  #current: Promise<string> | null = null;
  /** Shared by the scrapes that wait. It has not begun, so it will see all that happened before them. */
  #next: Promise<string> | null = null;

  /** @param sources read at each scrape: more may be added later */
  constructor(sources: readonly MetricsSource[], env: Pick<Env, 'afterPoll'>) {
    this.#sources = sources;
    this.#env = env;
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
      this.#next ??= this.#renderNext();
      const text = await this.#next;
      this.#served[200]++;
      return text;
    } catch (error) {
      this.#served[500]++;
      throw error;
    } finally {
      this.#inFlight--;
    }
  }

  /** A rendering takes many milliseconds, so other work gets a turn between two of them. */
  async #renderNext(): Promise<string> {
    await Promise.allSettled([this.#current]);
    await yieldToEventLoop(this.#env);
    this.#next = null;
    this.#current = this.#render();
    return this.#current;
  }

  async #render(): Promise<string> {
    await Promise.all(this.#sources.map((source) => source.prepare?.()));
    for (const { name } of METRICS) this.#samples.set(name, new Map());
    this.value('promhttp_metric_handler_requests_in_flight', this.#inFlight);
    for (const [code, count] of Object.entries(this.#served)) {
      this.value('promhttp_metric_handler_requests_total', count, { code });
    }
    for (const source of this.#sources) source.collect(this);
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
