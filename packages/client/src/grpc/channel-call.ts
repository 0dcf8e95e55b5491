import type { ClientError } from '../base/errors.ts';
import type { CallHead, Cancellable, Method, UnaryListener } from '../rpc/transport.ts';

/** A unary call in a channel, whichever way it travels. Once it is over, it ignores what arrives. */
export class ChannelCall implements Cancellable, UnaryListener {
  readonly method: Method;
  readonly request: Uint8Array;
  readonly head: CallHead;
  isOver = false;
  /** Its id in a pipeline. */
  id = 0;
  /** Set once it has been merged with other gets in vain. */
  goesAlone = false;
  /** What carries it now, and has to hear of its cancellation. */
  carrier: { cancel(call: ChannelCall): void } | null = null;
  readonly #listener: UnaryListener;

  constructor(method: Method, request: Uint8Array, head: CallHead, listener: UnaryListener) {
    this.method = method;
    this.request = request;
    this.head = head;
    this.#listener = listener;
  }

  cancel(): void {
    if (this.#end()) this.carrier?.cancel(this);
  }

  onResponse(response: Uint8Array): void {
    if (this.#end()) this.#listener.onResponse(response);
  }

  onError(error: ClientError): void {
    if (this.#end()) this.#listener.onError(error);
  }

  #end(): boolean {
    if (this.isOver) return false;
    this.isOver = true;
    return true;
  }
}
