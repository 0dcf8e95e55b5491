/** Prints the results of the everyday commands while they arrive: as lines, or as one JSON object each. */
import type { Destination } from './destination.ts';
import { forTerminal, type Json, writeJson } from './json.ts';
import { checkFormat } from './report.ts';
import { type Paint, painter } from './terminal.ts';

/** Output is written, and waited for, in pieces of about this many characters. */
const PIECE_LENGTH = 64 * 1024;

export class Listing implements AsyncDisposable {
  readonly #context: Destination;
  readonly #format: string;
  readonly #paint: Paint;
  #pending = '';

  /** @param format by default that of `--write-out` */
  constructor(context: Destination, format: string = context.globals.string('write-out')) {
    checkFormat(format, ['simple', 'json']);
    this.#context = context;
    this.#format = format;
    this.#paint = painter(context.io);
  }

  /** Resolves at once, unless the reader of the output has to catch up. */
  async add(record: Json, lines?: (paint: Paint) => string): Promise<void> {
    const append = (text: string): void => {
      this.#pending += text;
    };
    if (this.#format === 'simple') append(lines?.(this.#paint) ?? '');
    else {
      writeJson(record, (text) => append(forTerminal(text)), this.#format === 'json-text');
      append('\n');
    }
    if (this.#pending.length >= PIECE_LENGTH) await this.#flush();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#flush();
  }

  async #flush(): Promise<void> {
    const { io } = this.#context;
    if (this.#pending !== '') io.stdout(this.#pending);
    this.#pending = '';
    await io.drained?.();
  }
}
