/** Writes lazily produced text to a response or WebSocket, no faster than the client reads it. */
import type { Steps, WorkQueue } from '@quorate/runtime';

export interface TextSink {
  /** @returns false when the reader does not keep up: wait for `onDrain` */
  write(text: string): boolean;
  /** Runs once after a `write` that returned false, when there is room again. */
  onDrain(listener: () => void): void;
  /** The text is complete. */
  end(): void;
}

const CHUNK_CHARACTERS = 16_384;

/** Cuts `text` into chunks, never inside a surrogate pair. */
export function* chunksOf(text: string): Generator<string, void> {
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + CHUNK_CHARACTERS;
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++;
    yield text.slice(start, end);
  }
}

export class ChunkQueue {
  readonly #scheduler: WorkQueue;
  readonly #sink: TextSink;
  #queue: { readonly chunks: Iterator<string, void>; readonly bytes: number }[] = [];
  #queuedBytes = 0;
  /** `running`: in the scheduler's queue. `blocked`: waiting for the sink to drain. */
  #state: 'idle' | 'running' | 'blocked' | 'closed' = 'idle';
  #endsWhenEmpty = false;
  #drainListener: (() => void) | null = null;
  readonly #onError: (error: Error) => void;

  /** @param onError called if producing a chunk throws; the queue is closed by then */
  constructor(scheduler: WorkQueue, sink: TextSink, onError: (error: Error) => void) {
    this.#scheduler = scheduler;
    this.#sink = sink;
    this.#onError = onError;
  }

  /** The sum of the sizes given to `push` for items not yet fully written. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** Whether nothing is queued, so that `writeNow` may bypass the queue. */
  get isIdle(): boolean {
    return this.#state === 'idle';
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** @returns false when the reader does not keep up */
  writeNow(text: string): boolean {
    if (this.#sink.write(text)) return true;
    this.#block();
    return false;
  }

  /** An empty chunk only lets other work have a turn. */
  push(chunks: Iterator<string, void>, bytes: number): void {
    if (this.#state === 'closed') return;
    this.#queue.push({ chunks, bytes });
    this.#queuedBytes += bytes;
    this.#run();
  }

  /** Runs once when everything is written and there is room. */
  onDrain(listener: () => void): void {
    this.#drainListener = listener;
    if (this.#state === 'idle') this.#scheduler.add(() => this.#drained());
  }

  /** Ends the text once everything is written. */
  end(): void {
    this.#endsWhenEmpty = true;
    if (this.#state === 'idle') this.#finish();
  }

  /** Discards the queue after the client has disconnected. */
  close(): void {
    this.#state = 'closed';
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#drainListener = null;
  }

  #run(): void {
    if (this.#state !== 'idle') return;
    this.#state = 'running';
    this.#scheduler.add(this.#steps());
  }

  *#steps(): Steps<void> {
    while (this.#step()) yield;
  }

  /** @returns whether there may be more to write */
  #step(): boolean {
    if (this.#state !== 'running') return false;
    const first = this.#queue[0];
    if (first === undefined) {
      this.#state = 'idle';
      if (this.#endsWhenEmpty) this.#finish();
      else this.#drained();
      return false;
    }
    let step: IteratorResult<string, void>;
    try {
      step = first.chunks.next();
    } catch (error) {
      this.close();
      this.#onError(error as Error);
      return false;
    }
    if (step.done === true) {
      this.#queue.shift();
      this.#queuedBytes -= first.bytes;
      return true;
    }
    if (step.value === '' || this.#sink.write(step.value)) return true;
    this.#block();
    return false;
  }

  #block(): void {
    this.#state = 'blocked';
    this.#sink.onDrain(() => {
      if (this.#state !== 'blocked') return;
      this.#state = 'idle';
      if (this.#queue.length > 0) this.#run();
      else if (this.#endsWhenEmpty) this.#finish();
      else this.#drained();
    });
  }

  #drained(): void {
    const listener = this.#drainListener;
    this.#drainListener = null;
    listener?.();
  }

  #finish(): void {
    this.#state = 'closed';
    this.#sink.end();
  }
}
