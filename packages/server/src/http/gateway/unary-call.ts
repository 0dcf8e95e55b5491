/** A unary call as its handler sees it; the result goes to `onAnswer`. */

import { Status, type UnaryCall } from '@quorate/grpc-server';
import type { Budget } from '@quorate/runtime';
import { lengthOf } from '../../services/parts.ts';
import { type CallOptions, GatewayCall } from './call.ts';

export interface UnaryAnswer {
  readonly status: Status;
  readonly message: string;
  /** The response, split between fields; empty unless the status is OK. */
  readonly parts: readonly Uint8Array[];
  /** Total size of `parts`. */
  readonly bytes: number;
  /** To be called once `parts` are out of use. */
  readonly release?: (() => void) | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

export class GatewayUnaryCall extends GatewayCall implements UnaryCall {
  readonly #onAnswer: (answer: UnaryAnswer) => void;
  readonly #responses: Budget;

  /** @param responses holds the answers that HTTP clients have not read */
  constructor(options: CallOptions, responses: Budget, onAnswer: (answer: UnaryAnswer) => void) {
    super(options);
    this.#responses = responses;
    this.#onAnswer = onAnswer;
  }

  get isBackedUp(): boolean {
    return !this.#responses.hasRoomFor(this.peer);
  }

  reply(response: Uint8Array): void {
    this.replyParts([response]);
  }

  /** The parts are not joined, since copying a large response would block the event loop. */
  replyParts(parts: readonly Uint8Array[], release?: () => void): void {
    if (!this.markEnded(Status.OK)) return;
    const bytes = lengthOf(parts);
    this.observer?.messageSent?.(this.path, bytes);
    this.#onAnswer({ status: Status.OK, message: '', parts, bytes, release, headers: this.responseHeaders });
  }

  fail(status: Status, message: string): void {
    this.refuse(status, message);
  }

  protected refuse(status: Status, message: string): void {
    if (this.markEnded(status))
      this.#onAnswer({ status, message, parts: [], bytes: 0, headers: this.responseHeaders });
  }
}
