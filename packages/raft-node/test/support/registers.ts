/** A replicated map of registers, its clients' history, and the checks on that history. */
import { jsonCodec } from '@quorate/raft-node';

export interface Swap {
  readonly key: number;
  /** Unique in a run. */
  readonly value: number;
}

export const codec = jsonCodec<Swap>();

/** Keeps every value that a register has had, so that a command which is lost or repeated shows. */
export class Registers {
  values: Record<number, number[]> = {};
  index = 0;
  restores = 0;

  /** Returns the previous value. */
  apply({ key, value }: Swap, { index }: { index: number }): number | Promise<number> {
    if (index !== ++this.index) throw new Error(`command ${index} came in place of ${this.index}`);
    const swap = () => {
      const previous = this.get(key);
      this.values[key] = [...(this.values[key] ?? []), value];
      return previous;
    };
    return value % 3 === 0 ? Promise.resolve().then(swap) : swap();
  }

  *snapshot() {
    for (const line of Object.entries(this.values)) yield Buffer.from(`${JSON.stringify(line)}\n`);
  }

  async restore(content: AsyncIterable<Buffer>, { index }: { index: number }) {
    this.values = {};
    const lines = Buffer.concat(await Array.fromAsync(content))
      .toString()
      .split('\n')
      .slice(0, -1);
    this.values = Object.fromEntries(lines.map((line) => JSON.parse(line)));
    this.index = index;
    this.restores += 1;
  }

  get(key: number): number {
    return this.values[key]?.at(-1) ?? 0;
  }
}
