import type { Receiver, Transport } from '../transport.ts';

/** A network within one process, for tests. Any string is an address. */
export class MemoryNetwork {
  readonly #receivers = new Map<string, Receiver>();
  #separated = new Set<string>();

  /** Cuts these addresses off from all others, in place of any earlier partition. */
  partition(addresses: readonly string[]): void {
    this.#separated = new Set(addresses);
  }

  heal(): void {
    this.partition([]);
  }

  /** The transport for the node at `address`. */
  transport(address: string): Transport {
    let own: Receiver | undefined;
    const reach = (to: string): Receiver | undefined => {
      const isLinked = own !== undefined && this.#separated.has(address) === this.#separated.has(to);
      return isLinked ? this.#receivers.get(to) : undefined;
    };
    return {
      listen: async (receiver: Receiver): Promise<void> => {
        if (this.#receivers.has(address)) throw new Error(`${address} is in use`);
        this.#receivers.set(address, receiver);
        own = receiver;
      },
      send(to: string, parts: readonly Uint8Array[]): void {
        const packet = Buffer.concat(parts);
        const receiver = reach(to);
        if (receiver === undefined) own?.onUnreachable(to, new Error('there is no route'));
        else queueMicrotask(() => receiver.onPacket(packet));
      },
      async sendStream(to: string, head: Uint8Array, content: AsyncIterable<Uint8Array>): Promise<void> {
        const receiver = reach(to);
        if (receiver === undefined) throw new Error('there is no route');
        await receiver.onStream(
          head,
          whileLinked(content, () => reach(to) === receiver),
        );
      },
      close: async (): Promise<void> => {
        if (own !== undefined) this.#receivers.delete(address);
        own = undefined;
      },
    };
  }
}

async function* whileLinked(
  content: AsyncIterable<Uint8Array>,
  isLinked: () => boolean,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of content) {
    if (!isLinked()) throw new Error('the stream broke off');
    yield chunk;
  }
}
