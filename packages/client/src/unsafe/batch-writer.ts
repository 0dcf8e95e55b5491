/**
 * Sends all waiting requests of a stream together.
 *
 * grpc-js sends one message of a stream in each turn of the event loop. A busy program has few turns, so a
 * few hundred leases would expire behind each other's renewals. It has no option for this, so a filter
 * appends the waiting messages to the one that it has just framed.
 *
 * Gain: This is needed for correctness, since the leases of a live program must not expire.
 *
 * Fallback: If a later version keeps its filters elsewhere, the messages go one by one.
 *
 * Test: `batch-writer.test.ts` fails if they do.
 */
import { type ClientDuplexStream, experimental } from '@grpc/grpc-js';

/** A compression flag and a length. */
const PREFIX_BYTES = 5;

type Call = ClientDuplexStream<Buffer, Buffer>;
type FilteredMessage = ReturnType<experimental.Filter['sendMessage']>;

/** @param maxBytes a larger message is left to grpc-js, which fails the call */
export function batchWriter(call: Call, maxBytes: number): (message: Buffer) => void {
  const internals = call as { call?: { call?: { filterStack?: { filters?: unknown } } } };
  const filters = internals.call?.call?.filterStack?.filters;
  if (!Array.isArray(filters)) return (message) => void call.write(message);
  const batcher = new Batcher(call, maxBytes);
  filters.push(batcher);
  return (message) => batcher.write(message);
}

class Batcher extends experimental.BaseFilter {
  readonly #call: Call;
  readonly #maxBytes: number;
  readonly #waiting: Buffer[] = [];
  /** The message that was passed to grpc-js, until it is time for the next. */
  #first: Buffer | undefined;

  constructor(call: Call, maxBytes: number) {
    super();
    this.#call = call;
    this.#maxBytes = maxBytes;
  }

  write(message: Buffer): void {
    this.#waiting.push(message);
    if (this.#first === undefined) this.#writeNext();
  }

  override async sendMessage(filtered: FilteredMessage): FilteredMessage {
    const write = await filtered;
    const isFramed = write.message.length - PREFIX_BYTES === this.#first?.length;
    if (!isFramed) return write;
    const tooLarge = this.#waiting.findIndex(({ length }) => length > this.#maxBytes);
    const others = this.#waiting.splice(0, tooLarge < 0 ? this.#waiting.length : tooLarge);
    return { ...write, message: Buffer.concat([write.message, ...others.flatMap(withPrefix)]) };
  }

  #writeNext(): void {
    this.#first = this.#waiting.shift();
    if (this.#first === undefined) return;
    // The callback only says that grpc-js has queued it. Waiting two turns keeps that queue from growing.
    this.#call.write(this.#first, (error?: Error | null) => {
      if (!error) setImmediate(() => setImmediate(() => this.#writeNext()));
    });
  }
}

function withPrefix(message: Buffer): Buffer[] {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return [prefix, message];
}
