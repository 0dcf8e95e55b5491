/** Renders `/metrics`. prom-client only formats the text: values are read from the sources at scrape time. */

import { type Steps, type TurnClock, WorkQueue } from '@quorate/runtime';
import { prometheusContentType } from 'prom-client';
import { yieldToEventLoop } from '../../env.ts';
import type { HistogramSnapshot } from '../../runtime/histogram.ts';
import type { Labels, MetricsSink, MetricsSource } from '../../runtime/metrics-source.ts';
import { METRICS } from './catalogue.ts';
import { MetricFamily } from './family.ts';
import { gzipInSteps } from './gzip.ts';

const NO_LABELS: Labels = {};

interface Rendering {
  readonly text: Buffer;
  /** Null unless one of its scrapes asked for it. */
  readonly gzip: Buffer | null;
}

export class MetricsRegistry implements MetricsSink {
  readonly contentType: string = prometheusContentType;
  readonly #sources: readonly MetricsSource[];
  readonly #env: TurnClock;
  readonly #scheduler: WorkQueue;
  readonly #families = new Map(METRICS.map((info) => [info.name, new MetricFamily(info)]));
  #inFlight = 0;
  readonly #served = { 200: 0, 500: 0 };
  /** The rendering that began last. */
  #current: Promise<Rendering> | null = null;
  /** Shared by the scrapes that wait. It has not begun, so it will see all that happened before them. */
  #next: Promise<Rendering> | null = null;
  #nextNeedsGzip = false;

  /** @param sources read at each scrape: more may be added later */
  constructor(sources: readonly MetricsSource[], env: TurnClock) {
    this.#sources = sources;
    this.#env = env;
    this.#scheduler = new WorkQueue(env, 'text');
  }

  /** The text in UTF-8. Scrapes that share a rendering share its bytes. */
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
    const texts: Uint8Array[] = [];
    for (const family of this.#families.values()) texts.push(family.text ?? (await family.format()));
    // No empty line follows the last family.
    const text = Buffer.concat(texts).subarray(0, -1);
    return { text, gzip: needsGzip ? await this.#scheduler.complete(gzipInSteps(text)) : null };
  }

  /** The values of one source are of the same moment. */
  *#collect(): Steps<void> {
    for (const family of this.#families.values()) family.beginScrape();
    this.value('promhttp_metric_handler_requests_in_flight', this.#inFlight);
    for (const [code, count] of Object.entries(this.#served)) {
      this.value('promhttp_metric_handler_requests_total', count, { code });
    }
    for (const source of this.#sources) {
      source.collect(this);
      yield;
    }
    for (const family of this.#families.values()) family.endScrape();
    // Otherwise formatting would follow in the same slice.
    yield;
  }

  value(name: string, value: number, labels = NO_LABELS): void {
    this.#family(name).addValue(value, labels);
  }

  histogram(name: string, histogram: HistogramSnapshot, labels = NO_LABELS): void {
    this.#family(name).addHistogram(histogram, labels);
  }

  #family(name: string): MetricFamily {
    const family = this.#families.get(name);
    if (family === undefined) throw new Error('a source names a metric that is not in the catalogue');
    return family;
  }
}
