/**
 * Recent raft configurations by log index. A snapshot must carry the configuration as of its own index, which
 * can be a little behind the applied index.
 */
import type { ConfState } from '@quorate/raft';

export class ConfHistory {
  /** Ordered by index. Each configuration is in force until the next. */
  #entries: { readonly from: number; readonly conf: ConfState }[];

  /** @param conf the configuration at the applied `index`; null if nothing has been applied */
  constructor(index: number, conf: ConfState | null) {
    this.#entries = conf === null ? [] : [{ from: index, conf }];
  }

  get current(): ConfState | null {
    return this.#entries[this.#entries.length - 1]?.conf ?? null;
  }

  /** Index of the newest change known here; 0 when there is none. */
  get changedIndex(): number {
    return this.#entries.at(-1)?.from ?? 0;
  }

  changed(index: number, conf: ConfState): void {
    this.#entries.push({ from: index, conf });
  }

  /** Discards the history after a snapshot was installed. */
  restart(index: number, conf: ConfState): void {
    this.#entries = [{ from: index, conf }];
  }

  /** Null if `index` is older than the history. */
  at(index: number): ConfState | null {
    return this.#entries.findLast(({ from }) => from <= index)?.conf ?? null;
  }

  forgetBefore(index: number): void {
    while (this.#entries.length > 1 && this.#entries[1]!.from <= index) this.#entries.shift();
  }
}
