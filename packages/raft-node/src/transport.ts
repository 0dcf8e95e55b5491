/**
 * What a node needs from the network. `node/grpc-transport.ts` is the real one, and `memory/network.ts`
 * serves tests. A transport only carries bytes: the node itself checks whose they are (`peers.ts`).
 */

/** The most bytes that a packet, or a chunk of a stream, can have. */
export const MAX_PACKET_BYTES = 32 * 1024 * 1024;

/** The node's side of a transport. It keeps the bytes that it is given, so they must not be reused. */
export interface Receiver {
  onPacket(packet: Uint8Array): void;
  /** @param content must throw if the stream breaks off */
  onStream(head: Uint8Array, content: AsyncIterable<Uint8Array>): Promise<void>;
  /** Reports that packets to this address are being lost. */
  onUnreachable(address: string, error: Error): void;
}

export interface Transport {
  listen(receiver: Receiver): Promise<void>;
  /** Sends the parts as one packet, and never throws. It may be lost, delayed, repeated or reordered. */
  send(address: string, parts: readonly Uint8Array[]): void;
  /** Sends a snapshot at the receiver's pace. Resolves once its `onStream` has resolved. */
  sendStream(address: string, head: Uint8Array, content: AsyncIterable<Uint8Array>): Promise<void>;
  /** Throws if the transport could never reach such an address. */
  checkAddress?(address: string): void;
  /** Stops listening, and breaks off the streams in both directions. */
  close(): Promise<void>;
}
