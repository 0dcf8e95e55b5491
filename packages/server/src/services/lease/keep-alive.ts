/**
 * One LeaseKeepAlive stream: one response per request, in order (sem-089).
 *
 * A client renews all its leases on one stream and each renewal may take a round trip to the leader, so
 * renewals are pipelined. The header's revision is read before renewing, so it is never too new (sem-090).
 */

import type { StreamCall, StreamListener } from '@quorate/grpc-server';
import {
  errorCodeOf,
  LeaseKeepAliveRequest,
  sizeBigintField,
  sizeNumberField,
  WireReader,
} from '@quorate/proto';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { resumableStatusOf, statusOfError, type WireStatus } from '../error-map.ts';
import type { ResponseHeader } from '../header.ts';

/** The stream is paused at this many concurrent renewals. */
const MAX_IN_FLIGHT = 1_000;

/** On the plain text, `KeepAliveOnce` of etcd's Go client fails instead of asking another member. */
export const STOPPED = resumableStatusOf(new DomainError('SERVER_STOPPED'));

export type Renew = (
  id: bigint,
  isAbandoned: () => boolean,
  done: (error: Error | null, ttlSec: number) => void,
) => void;

export interface KeepAliveOptions {
  readonly member: Pick<ServedMember, 'store'>;
  readonly header: ResponseHeader;
  readonly renew: Renew;
  /** Called once, when the call has ended for whatever reason. */
  readonly onEnd: () => void;
}

/** Holds a result until all earlier renewals have been answered. */
interface Renewal {
  result: Uint8Array | Error | null;
}

export class KeepAliveCall implements StreamListener {
  readonly #call: StreamCall;
  readonly #options: KeepAliveOptions;
  /** Requests that the transport had already read when it was paused. */
  #waiting: bigint[] = [];
  /** In the order of their requests. */
  #inFlight: Renewal[] = [];
  /** The client is not reading its responses. */
  #blocked = false;
  #paused = false;
  #halfClosed = false;
  #ended = false;
  /**
   * Also if this side has ended the stream: a late renewal would prolong a lease that its owner has given up.
   */
  readonly #isAbandoned = (): boolean => this.#ended;

  constructor(call: StreamCall, options: KeepAliveOptions) {
    this.#call = call;
    this.#options = options;
    call.onCancel(() => this.#finish());
  }

  onMessage(message: Uint8Array): void {
    if (this.#ended) return;
    try {
      this.#waiting.push(decodeKeepAliveRequest(message));
    } catch (error) {
      this.end(statusOfError(error as Error));
      return;
    }
    this.#run();
  }

  onHalfClose(): void {
    this.#halfClosed = true;
    this.#run();
  }

  end(reason: WireStatus): void {
    if (this.#ended) return;
    this.#finish();
    const { status, message } = errorCodeOf(reason.message) === 'SERVER_STOPPED' ? STOPPED : reason;
    this.#call.end(status, message);
  }

  #run(): void {
    while (!this.#isFull() && this.#waiting.length > 0) this.#renew(this.#waiting.shift()!);
    if (this.#ended) return;
    if (this.#isFull() !== this.#paused) {
      this.#paused = this.#isFull();
      if (this.#paused) this.#call.pause();
      else this.#call.resume();
    }
    if (this.#halfClosed && this.#inFlight.length === 0 && this.#waiting.length === 0) {
      this.#finish();
      this.#call.end();
    }
  }

  #isFull(): boolean {
    return this.#ended || this.#blocked || this.#inFlight.length >= MAX_IN_FLIGHT;
  }

  #renew(id: bigint): void {
    const { member, header, renew } = this.#options;
    const { revision } = member.store;
    const renewal: Renewal = { result: null };
    this.#inFlight.push(renewal);
    let isAsync = false;
    renew(id, this.#isAbandoned, (error, ttlSec) => {
      renewal.result = error ?? encodeLeaseResponse(header, revision, id, ttlSec);
      this.#answer();
      if (isAsync) this.#run();
    });
    isAsync = true;
  }

  /** Sends the finished renewals at the front of the queue. */
  #answer(): void {
    while (!this.#ended && !this.#blocked && this.#inFlight[0]?.result) {
      const { result } = this.#inFlight.shift()!;
      if (result instanceof Error) this.end(statusOfError(result));
      else this.#write(result!);
    }
  }

  #write(response: Uint8Array): void {
    if (this.#call.write(response)) return;
    this.#blocked = true;
    this.#call.onDrain(() => {
      this.#blocked = false;
      this.#answer();
      this.#run();
    });
  }

  #finish(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#waiting = [];
    this.#inFlight = [];
    this.#options.onEnd();
  }
}

/** Returns the lease id. @throws WireError */
export function decodeKeepAliveRequest(bytes: Uint8Array): bigint {
  const reader = new WireReader(bytes);
  let id = 0n;
  while (reader.more) {
    const tag = reader.tag('LeaseKeepAliveRequest');
    if (tag === 0x08) id = reader.int64Exact();
    else reader.skipUnknown(tag, LeaseKeepAliveRequest);
  }
  return id;
}

/** A LeaseKeepAliveResponse or a LeaseGrantResponse: they number these fields alike. */
export function encodeLeaseResponse(
  header: ResponseHeader,
  revision: number,
  id: bigint,
  ttlSec: number,
): Uint8Array {
  const writer = header.begin(revision, sizeBigintField(id) + sizeNumberField(ttlSec));
  writer.bigintField(0x10, id);
  writer.numberField(0x18, ttlSec);
  return writer.buffer;
}
