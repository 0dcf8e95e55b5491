/** What only a person at a terminal gets: colour, and a line that shows progress. */
import { styleText } from 'node:util';
import type { Io } from '../io/io.ts';

export type Style = 'blue' | 'bold' | 'cyan' | 'dim' | 'green' | 'red' | 'yellow';
export type Paint = (style: Style, text: string) => string;

const isCapable = (io: Io, stream: 'stdout' | 'stderr'): boolean =>
  io.terminal?.[stream] === true && io.env.TERM !== 'dumb';

/** Colours text for `stream` if that is a terminal and `NO_COLOR` is not set. */
export function painter(io: Io, stream: 'stdout' | 'stderr' = 'stdout'): Paint {
  if (!isCapable(io, stream) || io.env.NO_COLOR) return (_style, text) => text;
  return (style, text) => styleText(style, text, { validateStream: false });
}

/** What empties the screen for the next picture, or null if standard output is no such terminal. */
export function clearScreen(io: Io): string | null {
  return isCapable(io, 'stdout') ? '\x1b[H\x1b[2J' : null;
}

const REDRAW_MS = 100;
const CLEAR_LINE = '\r\x1b[K';

/** One line on standard error that is rewritten in place, and removed when the work ends. */
export class Progress implements Disposable {
  readonly #io: Io | null;
  readonly #label: string;
  readonly #startMs = performance.now();
  readonly #timer: NodeJS.Timeout | undefined;
  #drawnMs = Number.NEGATIVE_INFINITY;
  #status = '';

  /** @param options.besideOutput the command prints meanwhile, so the line must not share its terminal */
  constructor(io: Io, label: string, { besideOutput = false }: { besideOutput?: boolean } = {}) {
    this.#io = isCapable(io, 'stderr') && !(besideOutput && io.terminal?.stdout) ? io : null;
    this.#label = label;
    if (this.#io !== null) this.#timer = setInterval(() => this.#draw(), REDRAW_MS).unref();
  }

  /** @param total omitted if it is not known */
  update(amount: string, done?: number, total?: number): void {
    const share = done !== undefined && total ? ` (${Math.floor((100 * done) / total)}%)` : '';
    this.#status = `${amount}${share}, `;
    // Work that does not yield to the event loop would keep the timer from drawing.
    if (performance.now() - this.#drawnMs >= REDRAW_MS) this.#draw();
  }

  /** Makes room for another line. The progress returns with the next drawing. */
  clear(): void {
    this.#io?.stderr(CLEAR_LINE);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.clear();
  }

  #draw(): void {
    this.#drawnMs = performance.now();
    const seconds = Math.floor((this.#drawnMs - this.#startMs) / 1000);
    this.#io?.stderr(`${CLEAR_LINE}${this.#label}: ${this.#status}${seconds} s`);
  }
}
