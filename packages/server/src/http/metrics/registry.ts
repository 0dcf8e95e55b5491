/**
 * Renders `/metrics` from a registry of prom-client.
 *
 * Components count in plain numbers, which costs a request next to nothing and needs no library before the
 * first scrape. Each scrape copies those numbers into prom-client's counters, gauges and histograms.
 */

import { constants, gzipSync } from 'node:zlib';
import { type Steps, type TurnClock, WorkQueue } from '@quorate/runtime';
import { Counter, Gauge, Registry } from 'prom-client';
import { yieldToEventLoop } from '../../env.ts';
import type { HistogramSnapshot } from '../../telemetry/histogram.ts';
import type { Labels, MetricsSink, MetricsSource } from '../../telemetry/metrics-source.ts';
import { CountedHistogram } from '../../unsafe/counted-histogram.ts';
import { METRICS } from './catalogue.ts';

const NO_LABELS: Labels = {};

interface Rendering {
  readonly text: Buffer;
  /** The compressed text is null unless one of the scrapes asked for it. */
  readonly gzip: Buffer | null;
}

export class MetricsRegistry implements MetricsSink {
  readonly #registry = new Registry();
  readonly contentType: string = this.#registry.contentType;
  readonly #sources: readonly MetricsSource[];
  readonly #env: TurnClock;
  readonly #scheduler: WorkQueue;
  readonly #values = new Map<string, Counter | Gauge>();
  readonly #histograms = new Map<string, CountedHistogram>();
  #inFlight = 0;
  readonly #served = { 200: 0, 500: 0 };
  /** The rendering that began last. */
  #current: Promise<Rendering> | null = null;
  /**
   * The scrapes that wait share this rendering. It has not begun, so it will see all that came before them.
   */
  #next: Promise<Rendering> | null = null;
  #nextNeedsGzip = false;

  /** @param sources is read at each scrape, so the caller may add to it later */
  constructor(sources: readonly MetricsSource[], env: TurnClock) {
    this.#sources = sources;
    this.#env = env;
    this.#scheduler = new WorkQueue(env, 'text');
    for (const { name, type, help, labels } of METRICS) {
      const config = { name, help, labelNames: labels, registers: [this.#registry] };
      if (type === 'histogram') this.#histograms.set(name, new CountedHistogram(config));
      else this.#values.set(name, type === 'counter' ? new Counter(config) : new Gauge(config));
    }
  }

  /** Returns the text in UTF-8. Scrapes that share a rendering share its bytes. */
  async scrape(encoding: 'text' | 'gzip' = 'text'): Promise<Buffer> {
    this.#inFlight++;
    try {
      this.#next ??= this.#renderNext();
      this.#nextNeedsGzip ||= encoding === 'gzip';
      const body = (await this.#next)[encoding]!;
      this.#served[200]++;
      return body;
    } catch (error) {
      this.#served[500]++;
      throw error;
    } finally {
      this.#inFlight--;
    }
  }

  /** Waits a turn, so that scrapes which arrive together share the rendering. */
  async #renderNext(): Promise<Rendering> {
    await Promise.allSettled([this.#current]);
    await yieldToEventLoop(this.#env);
    this.#next = null;
    this.#current = this.#render(this.#nextNeedsGzip);
    this.#nextNeedsGzip = false;
    return this.#current;
  }

  async #render(needsGzip: boolean): Promise<Rendering> {
    await Promise.all(this.#sources.map((source) => source.prepare?.()));
    await this.#scheduler.complete(this.#collect());
    // The registry's own `metrics()` would format all of them without letting a request in between.
    const texts = await Promise.all(
      METRICS.map(({ name }) =>
        this.#scheduler.admitAsync(() => this.#registry.getSingleMetricAsString(name)),
      ),
    );
    const text = Buffer.from(`${texts.join('\n\n')}\n`);
    // A disk that hangs can occupy all of Node's thread pool, and that is when metrics matter most.
    return { text, gzip: needsGzip ? gzipSync(text, { level: constants.Z_BEST_SPEED }) : null };
  }

  /** The values of one source are of the same moment. */
  *#collect(): Steps<void> {
    for (const histogram of this.#histograms.values()) histogram.clear();
    for (const metric of this.#values.values()) {
      metric.reset();
      // A reset leaves a zero in a metric without labels, which would look like a measurement.
      metric.remove({});
    }
    this.value('promhttp_metric_handler_requests_in_flight', this.#inFlight);
    for (const [code, count] of Object.entries(this.#served)) {
      this.value('promhttp_metric_handler_requests_total', count, { code });
    }
    for (const source of this.#sources) {
      source.collect(this);
      yield;
    }
  }

  value(name: string, value: number, labels = NO_LABELS): void {
    named(this.#values, name).inc(sorted(labels), value);
  }

  histogram(name: string, histogram: HistogramSnapshot, labels = NO_LABELS): void {
    named(this.#histograms, name).add(sorted(labels), histogram);
  }
}

function named<Metric>(metrics: ReadonlyMap<string, Metric>, name: string): Metric {
  const metric = metrics.get(name);
  if (metric === undefined) throw new Error(`the metric ${name} is not in the catalogue with this type`);
  return metric;
}

const sortedLabels = new WeakMap<Labels, Labels>();

/** Puts labels in the order of Go's client, for scripts that search the text. */
function sorted(labels: Labels): Labels {
  return sortedLabels.getOrInsertComputed(labels, () =>
    Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))),
  );
}
