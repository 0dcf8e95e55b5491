/**
 * Sends concurrent gets as one read-only transaction, for servers without the pipeline service.
 *
 * Each get is as linearizable as it would be alone, since all have begun before the transaction and end after
 * it. Its failure may be the fault of one get, so they are then sent one by one.
 */
import {
  type RangeRequest,
  services,
  sizeDelimited,
  TxnRequest,
  WireReader,
  WireWriter,
} from '@quorate/proto';
import type { ClientError } from '../base/errors.ts';
import type { UnaryListener } from '../rpc/transport.ts';
import { ChannelCall } from './channel-call.ts';

type SendSingly = (gets: readonly ChannelCall[], error: ClientError | null) => void;

const { Txn } = services['etcdserverpb.KV'];
/** The tags of `header` in every response, of `TxnResponse.responses`, and of `ResponseOp.response_range`. */
const HEADER = 0x0a;
const RESPONSES = 0x1a;
const RESPONSE_RANGE = 0x0a;
/** Keeps a full transaction far below the limit on requests. */
const MAX_KEY_BYTES = 1024;

/** Leaves out reads of the past, which often fail. */
export function isMergeable({ key, rangeEnd, revision }: RangeRequest): boolean {
  return rangeEnd.length === 0 && revision === 0n && key.length > 0 && key.length <= MAX_KEY_BYTES;
}

export class MergedGets implements UnaryListener {
  /** The transaction, which the caller sends. */
  readonly call: ChannelCall;
  readonly #gets: readonly ChannelCall[];
  readonly #sendSingly: SendSingly;
  #wantedCount: number;

  /** @param gets have the same token, and the same `requireLeader` and `serializable` */
  constructor(gets: readonly ChannelCall[], sendSingly: SendSingly) {
    this.#gets = gets;
    this.#sendSingly = sendSingly;
    this.#wantedCount = gets.length;
    for (const get of gets) get.carrier = this;
    const request = TxnRequest.encode({ success: gets.map((get) => ({ requestRange: get.request })) });
    const deadline = Math.max(...gets.map(({ head }) => head.deadline));
    this.call = new ChannelCall(Txn, request, { ...gets[0]!.head, deadline }, this);
  }

  cancel(): void {
    if (--this.#wantedCount === 0) this.call.cancel();
  }

  onResponse(bytes: Uint8Array): void {
    const responses = splitResponse(bytes);
    if (responses?.length !== this.#gets.length) this.#sendSingly(this.#gets, null);
    else for (const [i, get] of this.#gets.entries()) get.onResponse(responses[i]!);
  }

  onError(error: ClientError): void {
    const wouldFailAlone = error.status === 'UNAVAILABLE' || error.status === 'DEADLINE_EXCEEDED';
    // A learner serves gets but no transactions, and etcd 3.5 says so with the status UNAVAILABLE.
    if (!wouldFailAlone || error.code === 'NOT_SUPPORTED_FOR_LEARNER') this.#sendSingly(this.#gets, error);
    else for (const get of this.#gets) get.onError(error);
  }
}

/** The encoded `RangeResponse`s in a `TxnResponse`, each with its header; null if it is malformed. */
function splitResponse(bytes: Uint8Array): Uint8Array[] | null {
  const reader = new WireReader(bytes);
  const ranges: Uint8Array[] = [];
  let header: Uint8Array = new Uint8Array(0);
  try {
    while (reader.more) {
      const tag = reader.tag('TxnResponse');
      if (tag === HEADER) header = reader.bytes();
      else if (tag !== RESPONSES) reader.skip(tag);
      else {
        const outer = reader.enter();
        if (reader.tag('ResponseOp') !== RESPONSE_RANGE) return null;
        ranges.push(reader.bytes());
        if (reader.more) return null;
        reader.leave(outer);
      }
    }
  } catch {
    return null;
  }
  // Their own headers have only the revision. A decoder merges a second one into it.
  return ranges.map((range) => {
    const writer = new WireWriter(range.length + sizeDelimited(header.length));
    writer.raw(range);
    writer.delimited(HEADER, header);
    return writer.buffer;
  });
}
