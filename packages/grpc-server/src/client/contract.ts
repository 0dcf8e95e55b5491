/** The public types of the client. */
import type { Status } from '../handler.ts';

export interface ClientOptions {
  readonly scheme: 'http' | 'https';
  /** The server's host and port. */
  readonly authority: string;
  /** A longer response message fails its call. */
  readonly maxMessageBytes: number;
  /** Called once when the connection starts draining, after GOAWAY or when stream ids run out. */
  readonly onGoaway?: (reason: string) => void;
  /** Called once when the connection has ended, after every call has been notified. */
  readonly onEnd?: (error: Error) => void;
}

export interface ClientCallListener {
  /** @param message only valid during this event loop turn */
  onMessage(message: Uint8Array): void;
  /** Called once, last, and never before `call` has returned. */
  onEnd(status: Status, message: string): void;
  /** Called when queued data may have been sent, so that there is room to write more. */
  onRoom?(): void;
}

export interface ClientCall {
  /** Sends a message and takes ownership of its bytes. Ignored after `end` or once the call has ended. */
  write(message: Uint8Array): void;
  /** Like `write`, for one message in parts. Large ones are not copied, so none may change afterwards. */
  writeParts(parts: readonly Uint8Array[]): void;
  /** No more messages will be written. */
  end(): void;
  /** Ends the call without notifying its listener. */
  cancel(): void;
  /** Bytes of this call that are waiting for flow control. */
  readonly queuedBytes: number;
  /** `queuedBytes` plus the bytes buffered in the connection's socket. */
  readonly unsentBytes: number;
}
