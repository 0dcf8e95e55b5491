/** Writes events to the response of a wait: a small one at once, a large one as fast as it is read. */
import type { ServerResponse } from 'node:http';
import type { Budget, WorkQueue } from '@quorate/runtime';
import type { V2Event } from '../../apply/v2/operations.ts';
import { ChunkQueue, type TextSink } from '../../http/chunk-queue.ts';
import { holdResponse, ResponseSink, SMALL_BYTES } from '../../http/gateway/gateway.ts';
import { escapedChunks, escapeLikeGo } from './exchange.ts';

/** The bytes of a small event, or the JSON of a large one before it is escaped. Watchers share it. */
export type EventLine = Uint8Array | string;

/** The history keeps it, so it is not in Node's pool. */
export function lineOf(event: V2Event): EventLine {
  const json = `${JSON.stringify(event)}\n`;
  return json.length > SMALL_BYTES ? json : new TextEncoder().encode(escapeLikeGo(json));
}

export class EventWriter {
  readonly #response: ServerResponse;
  readonly #responses: Budget;
  readonly #scheduler: WorkQueue;
  readonly #onRoom: () => void;
  /** Set while a large event is under way. */
  #abandon: (() => void) | null = null;

  /**
   * @param responses holds a large event until it is read
   * @param onRoom called when another event may be written
   */
  constructor(response: ServerResponse, responses: Budget, scheduler: WorkQueue, onRoom: () => void) {
    this.#response = response;
    this.#responses = responses;
    this.#scheduler = scheduler;
    this.#onRoom = onRoom;
    response.on('drain', () => this.#abandon === null && onRoom());
    response.once('close', () => this.#abandon?.());
  }

  /** @returns false if the next has to wait for `onRoom` */
  write(line: EventLine): boolean {
    if (typeof line !== 'string') return this.#response.write(line);
    this.#writeLarge(line, this.#onRoom);
    return false;
  }

  /** Ends the response after `line`. An event that is under way is cut off with its connection. */
  end(line?: EventLine): void {
    if (this.#abandon !== null) this.#response.destroy();
    else if (typeof line === 'string') this.#writeLarge(line, () => this.#response.end());
    else this.#response.end(line);
  }

  #writeLarge(json: string, done: () => void): void {
    const disconnect = () => this.#response.destroy();
    const held = holdResponse(this.#responses, this.#response, json.length);
    const response = new ResponseSink(this.#response, held);
    const sink: TextSink = {
      write: (text) => response.write(text),
      onDrain: (listener) => response.onDrain(listener),
      end: () => {
        this.#abandon?.();
        done();
      },
    };
    const queue = new ChunkQueue(this.#scheduler, sink, disconnect);
    this.#abandon = () => {
      this.#abandon = null;
      queue.close();
      held.release();
    };
    queue.push(escapedChunks(json), json.length);
    queue.end();
  }
}
