/**
 * Writes lines to standard output or error. A reader that does not keep up must not stop the member, so lines
 * may be lost. With the next line, the reader gets the rest of one that was cut, and how many it has missed.
 */

/** How long a process that is about to end waits for its reader. */
const LAST_WORDS_MS = 1_000;
const RETRY_MS = 10;

export interface Descriptor {
  /** @returns the bytes that were taken. @throws the error of write(2) */
  write(bytes: Uint8Array): number;
  /** Blocks the thread. */
  sleep(ms: number): void;
}

export class LossyOutput {
  readonly #descriptor: Descriptor;
  readonly #noticeOf: (lostLines: number) => string;
  /** What has not been taken of the last line. It goes out before the next. */
  #rest: Uint8Array = new Uint8Array(0);
  #lostLines = 0;

  constructor(descriptor: Descriptor, noticeOf: (lostLines: number) => string) {
    this.#descriptor = descriptor;
    this.#noticeOf = noticeOf;
  }

  /** @param isLast the line says why the process ends, so it is worth a wait */
  write(line: string, isLast: boolean): void {
    const retries = isLast ? LAST_WORDS_MS / RETRY_MS : 0;
    if (!this.#writeRest(retries)) {
      this.#lostLines++;
      return;
    }
    this.#rest = Buffer.from(this.#lostLines === 0 ? line : this.#noticeOf(this.#lostLines) + line);
    this.#lostLines = 0;
    this.#writeRest(retries);
  }

  /** @returns whether all is written */
  #writeRest(retries: number): boolean {
    for (let left = retries; this.#rest.length > 0;) {
      try {
        this.#rest = this.#rest.subarray(this.#descriptor.write(this.#rest));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN' || left-- === 0) return false;
        this.#descriptor.sleep(RETRY_MS);
      }
    }
    return true;
  }
}
