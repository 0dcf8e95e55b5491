/**
 * The packets to one address. A link connects when it has something to send, and drops what it cannot send.
 */
import { MAX_PACKET_BYTES } from '../transport.ts';
import type { OutgoingCall } from './outgoing-call.ts';

/** The pause before the next attempt to connect doubles between these bounds. */
const MIN_BACKOFF_MS = 25;
const MAX_BACKOFF_MS = 500;

export class Link {
  readonly #connect: () => OutgoingCall;
  readonly #onLoss: (error: Error) => void;
  #call: OutgoingCall | null = null;
  #failure = new Error('the connection was closed');
  #backoffMs = MIN_BACKOFF_MS;
  #retryAtMs = 0;

  constructor(connect: () => OutgoingCall, onLoss: (error: Error) => void) {
    this.#connect = connect;
    this.#onLoss = onLoss;
  }

  send(parts: readonly Uint8Array[]): void {
    if (this.#call === null && performance.now() >= this.#retryAtMs) this.#open();
    if (this.#call === null) this.#onLoss(this.#failure);
    else if (this.#call.unsentBytes > MAX_PACKET_BYTES) this.#onLoss(new Error('it does not keep up'));
    else this.#call.write(parts);
  }

  #open(): void {
    const call = this.#connect();
    this.#call = call;
    void call.ended.then((error) => {
      this.#call = null;
      this.#failure = error ?? this.#failure;
      this.#backoffMs = call.wasAnswered ? MIN_BACKOFF_MS : Math.min(2 * this.#backoffMs, MAX_BACKOFF_MS);
      this.#retryAtMs = performance.now() + this.#backoffMs;
      this.#onLoss(this.#failure);
    });
  }
}
