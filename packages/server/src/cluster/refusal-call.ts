/**
 * The call by which a leader tells a follower that it has refused a forwarded change of members. Request:
 * `term u64 | length u8 | error code | the entry's data`. The response is empty.
 */
import { type ErrorCode, errorFacts } from '@quorate/proto';
import type { Network } from '../transport/network.ts';

const METHOD = 'change-refused';
const HEADER_BYTES = 9;
const NO_DATA = new Uint8Array(0);

export interface RefusedChange {
  /** The term in which it was forwarded and dropped. */
  readonly term: number;
  readonly code: ErrorCode;
  /** That of the entry, which includes the request's id. */
  readonly data: Uint8Array;
}

/** Registers the follower's side of the call. A code that this release does not know is ignored. */
export function onRefusal(network: Network, refused: (change: RefusedChange) => void): void {
  network.onCall(METHOD, (_from, request, done) => {
    const bytes = Buffer.from(request);
    const dataStart = HEADER_BYTES + (bytes[HEADER_BYTES - 1] ?? 0);
    const code = bytes.toString('utf8', HEADER_BYTES, dataStart);
    if (Object.hasOwn(errorFacts, code)) {
      const term = Number(bytes.readBigUInt64BE(0));
      refused({ term, code: code as ErrorCode, data: bytes.subarray(dataStart) });
    }
    done(null, NO_DATA);
  });
}

/** If this fails, the follower goes on trying until its request times out. */
export function callRefusal(network: Network, to: bigint, change: RefusedChange, timeoutMs: number): void {
  const code = Buffer.from(change.code, 'utf8');
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt8(code.length, header.writeBigUInt64BE(BigInt(change.term)));
  network.call(to, METHOD, Buffer.concat([header, code, change.data]), timeoutMs, () => {});
}
