/**
 * The framing inside the gRPC messages that members exchange.
 *
 *     frame   kind u8 | length u32 big endian | length bytes
 *
 * One gRPC message carries all frames of a turn, so its overhead is paid once. For example, raft messages of
 * three and two bytes:
 *
 *     01 00000003 aabbcc   01 00000002 ddee
 *
 * The input is untrusted: every length is checked and the number of frames is bounded. Rare bodies are JSON.
 */
import { PeerError } from './errors.ts';
import type { OutgoingMessage } from './network.ts';

export const FrameKind = {
  /** An encoded Raft message. In a snapshot stream: the message the snapshot belongs to. */
  message: 1,
  /** A timestamp, which the receiver echoes in a `pong`. */
  ping: 2,
  pong: 3,
  /** First response on a stream: the handshake succeeded. JSON, see `welcomeFrame`. */
  welcome: 4,
  /** The caller is refused and the stream ends. JSON, see `refusalFrame`. */
  refusal: 5,
  /** A part of a snapshot's content. */
  chunk: 6,
  /** The content is complete. */
  end: 7,
  /** Bytes of content that the receiver has taken so far, as a big-endian double. */
  taken: 8,
  /** Keep-alive from the receiver of a snapshot. */
  alive: 9,
  /** Name of the method called. */
  method: 10,
  /** Request or response of a call. */
  body: 11,
  /** JSON `FailureBody`: the outcome of a call or snapshot that failed. */
  failure: 12,
  /** The snapshot is installed, or was not needed. */
  success: 13,
  /** Asks the caller for a further connection, if it has offered that (`dial-back.ts`). */
  dialBack: 14,
  /** JSON: each end's first frame, if the caller has sent a challenge (`gatekeeper.ts`). */
  proof: 15,
} as const;
export type FrameKind = (typeof FrameKind)[keyof typeof FrameKind];

export interface Frame {
  readonly kind: number;
  readonly bytes: Uint8Array;
}

export const FRAME_HEADER_BYTES = 5;
/** Far more than a correct member sends in one turn. */
const MAX_FRAMES = 65_536;
/** Handshakes, refusals, failures. */
export const MAX_JSON_BYTES = 16 * 1024;

const EMPTY = new Uint8Array(0);

export function encodeFrames(frames: readonly Frame[]): Buffer {
  let length = 0;
  for (const frame of frames) length += FRAME_HEADER_BYTES + frame.bytes.length;
  const out = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { kind, bytes } of frames) {
    out[at] = kind;
    out.writeUInt32BE(bytes.length, at + 1);
    out.set(bytes, at + FRAME_HEADER_BYTES);
    at += FRAME_HEADER_BYTES + bytes.length;
  }
  return out;
}

export function messageBytes(message: OutgoingMessage): number {
  return Array.isArray(message) ? message.reduce((sum, part) => sum + part.length, 0) : message.length;
}

/** `encodeFrames` for raft messages, in parts that share the messages' bytes. */
export function frameMessages(messages: readonly OutgoingMessage[]): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (const message of messages) {
    const header = Buffer.allocUnsafe(FRAME_HEADER_BYTES);
    header[0] = FrameKind.message;
    header.writeUInt32BE(messageBytes(message), 1);
    if (Array.isArray(message)) parts.push(header, ...message);
    else parts.push(header, message);
  }
  return parts;
}

/**
 * @returns the frames, whose bytes are views of `message`
 * @throws PeerError when it is anything but whole frames
 */
export function decodeFrames(message: Uint8Array): Frame[] {
  const view = Buffer.from(message.buffer, message.byteOffset, message.length);
  const frames: Frame[] = [];
  let at = 0;
  while (at < view.length) {
    if (view.length - at < FRAME_HEADER_BYTES) throw new PeerError('PEER_PROTOCOL', 'a frame is cut short');
    const kind = view[at]!;
    const length = view.readUInt32BE(at + 1);
    at += FRAME_HEADER_BYTES;
    if (length > view.length - at) throw new PeerError('PEER_PROTOCOL', 'a frame is longer than its message');
    if (frames.length === MAX_FRAMES) throw new PeerError('PEER_PROTOCOL', 'too many frames in a message');
    frames.push({ kind, bytes: view.subarray(at, at + length) });
    at += length;
  }
  return frames;
}

export function frame(kind: FrameKind, bytes: Uint8Array = EMPTY): Frame {
  return { kind, bytes };
}

export function numberFrame(kind: FrameKind, value: number): Frame {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeDoubleBE(value);
  return { kind, bytes };
}

/** @throws PeerError */
export function readNumber({ bytes }: Frame): number {
  if (bytes.length !== 8) throw new PeerError('PEER_PROTOCOL', 'a number has another length');
  return Buffer.from(bytes.buffer, bytes.byteOffset, 8).readDoubleBE();
}

export function jsonFrame(kind: FrameKind, value: Readonly<Record<string, unknown>>): Frame {
  return { kind, bytes: Buffer.from(JSON.stringify(value), 'utf8') };
}

/**
 * Reads string fields of a JSON frame, truncated for logging. Missing or non-string fields are empty.
 * @throws PeerError
 */
export function readTexts<K extends string>({ bytes }: Frame, ...names: readonly K[]): Record<K, string> {
  const value = readJson(bytes, MAX_JSON_BYTES);
  const texts = {} as Record<K, string>;
  for (const name of names) {
    const field = value[name];
    texts[name] = typeof field === 'string' ? field.slice(0, 1_024) : '';
  }
  return texts;
}

/** @throws PeerError */
export function readJson(bytes: Uint8Array, maxBytes: number): Readonly<Record<string, unknown>> {
  if (bytes.length > maxBytes) throw new PeerError('PEER_PROTOCOL', 'a description is too long');
  try {
    const value: unknown = JSON.parse(Buffer.from(bytes).toString('utf8'));
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
      return value as Record<string, unknown>;
    }
  } catch {
    // Falls through to the error below.
  }
  throw new PeerError('PEER_PROTOCOL', 'a description cannot be read');
}
