/** Collects latencies, failures and the resource usage of server and generator after the warm-up. */
import { cpuUsage } from 'node:process';
import { startUsage, type Usage } from '../process-figures.ts';
import { Histogram } from './histogram.ts';
import type { JobResult } from './job.ts';

export class Measurement {
  readonly #serverPids: readonly number[];
  readonly #serverFolder: string;
  readonly #histograms = new Map<string, Histogram>();
  #recording = false;
  #failed = 0;
  #endUsage: (() => Usage) | undefined;
  #usage: Usage | undefined;
  #cpuBefore: NodeJS.CpuUsage = cpuUsage();
  #cpu: NodeJS.CpuUsage = cpuUsage();

  constructor(serverPids: readonly number[], serverFolder: string) {
    this.#serverPids = serverPids;
    this.#serverFolder = serverFolder;
  }

  get recording(): boolean {
    return this.#recording;
  }

  /** The histogram of a name, made when first asked for. Record into it only while `recording`. */
  histogram(name: string): Histogram {
    let histogram = this.#histograms.get(name);
    if (histogram === undefined) {
      histogram = new Histogram();
      this.#histograms.set(name, histogram);
    }
    return histogram;
  }

  /** Whether any histogram is still empty. */
  get hasEmptyHistogram(): boolean {
    if (this.#histograms.size === 0) return true;
    for (const { count } of this.#histograms.values()) if (count === 0) return true;
    return false;
  }

  fail(): void {
    this.#failed++;
  }

  begin(): void {
    this.#endUsage = startUsage(this.#serverPids, this.#serverFolder);
    this.#cpuBefore = cpuUsage();
    this.#recording = true;
  }

  end(): void {
    this.#recording = false;
    this.#cpu = cpuUsage(this.#cpuBefore);
    this.#usage = this.#endUsage?.();
  }

  /** @param counted names whose calls are the result's `completed` */
  result(counted: readonly string[], firstFailure: string | undefined): JobResult {
    const usage = this.#usage;
    if (usage === undefined) throw new Error('the measurement has not run');
    const all = new Histogram();
    for (const name of counted) all.add(this.histogram(name));
    return {
      ...usage,
      completed: all.count,
      failed: this.#failed,
      firstFailure,
      latency: all.summary(),
      generatorBusy: (this.#cpu.user + this.#cpu.system) / 1e6 / usage.seconds,
    };
  }
}
