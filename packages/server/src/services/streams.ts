/** What the streaming methods share: reading a single request, failing a call and tracking open calls. */

import type { StreamCall, StreamListener } from '@quorate/grpc-server';
import { Status } from '@quorate/grpc-server';
import { LinkedList } from '@quorate/mvcc';
import type { ErrorCode } from '@quorate/proto';
import type { ServedMember } from '../member/views.ts';
import { statusOfCode, statusOfError, type WireStatus } from './error-map.ts';
import { checkCall } from './guard.ts';
import type { LeaderLossMonitor } from './leader-loss.ts';

export interface OpenCall {
  end(status: WireStatus): void;
}

/** Discards the input of a call that has already ended. */
export const IGNORE: StreamListener = { onMessage() {}, onHalfClose() {} };

/** Ends a stream with the status of an error or of a code in the error registry. */
export function failStream(call: StreamCall, reason: Error | ErrorCode): void {
  const { status, message } = typeof reason === 'string' ? statusOfCode(reason) : statusOfError(reason);
  call.end(status, message);
}

/**
 * The listener of a server-streaming call: decodes the first message for `run` and ignores the rest.
 * @param onEmpty runs if the client half-closes without a request; the default answers as etcd does
 */
export function singleRequest<Request>(
  call: StreamCall,
  decode: (bytes: Uint8Array) => Request,
  run: (request: Request) => void,
  onEmpty = () => call.end(Status.UNKNOWN, 'EOF'),
): StreamListener {
  let received = false;
  return {
    onMessage(message) {
      if (received) return;
      received = true;
      let request: Request;
      try {
        request = decode(message);
      } catch (error) {
        failStream(call, error as Error);
        return;
      }
      run(request);
    },
    onHalfClose() {
      if (!received) onEmpty();
    },
  };
}

/**
 * The open calls of one streaming method. A call that requires a leader ends when the leader is lost
 * (sem-008); all end when the member stops.
 */
export class OpenCalls {
  readonly #member: Pick<ServedMember, 'leader' | 'ended'>;
  readonly #leaderLoss: LeaderLossMonitor;
  readonly #open = new LinkedList<OpenCall>();
  #closed = false;

  constructor(member: Pick<ServedMember, 'leader' | 'ended'>, leaderLoss: LeaderLossMonitor) {
    this.#member = member;
    this.#leaderLoss = leaderLoss;
  }

  get calls(): Iterable<OpenCall> {
    return this.#open;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Ends the call and returns true if it may not start. */
  refuse(call: StreamCall): boolean {
    const refusal = this.#closed ? 'SERVER_STOPPED' : checkCall(call, this.#member);
    if (refusal !== null) failStream(call, refusal);
    return refusal !== null;
  }

  /** Tracks what `create` returns until that calls `onEnd`, unless `call` is cancelled already. */
  add<Opened extends OpenCall>(call: StreamCall, create: (onEnd: () => void) => Opened): Opened {
    let forget: (() => void) | undefined;
    const opened = create(() => forget?.());
    if (call.cancelled) return opened;
    const remove = this.#open.add(opened);
    const unwatch = this.#leaderLoss.watch(call, () => opened.end(statusOfCode('NO_LEADER')));
    forget = () => {
      remove();
      unwatch();
    };
    return opened;
  }

  /** Ends all calls with SERVER_STOPPED and refuses new ones. */
  close(): void {
    this.#closed = true;
    for (const opened of this.#open) opened.end(statusOfCode('SERVER_STOPPED'));
  }
}

/** Sends one message, joining its parts only if the transport needs that. Returns what `write` does. */
export function writeParts(call: StreamCall, parts: readonly Uint8Array[], onSent?: () => void): boolean {
  return call.writeParts?.(parts, onSent) ?? call.write(Buffer.concat(parts));
}
