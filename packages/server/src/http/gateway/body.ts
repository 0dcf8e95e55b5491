/** Reads request bodies: whole for single requests, one JSON object at a time for streams. */

import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { StringDecoder } from 'node:string_decoder';
import { peerAddressOf } from '@quorate/grpc-server';
import type { Budget, Reservation } from '@quorate/runtime';
import type { Accounts } from '../../config/accounts.ts';
import { CALL_BYTES } from '../../config/memory.ts';
import type { Env } from '../../env.ts';
import { JsonError, skipWhitespace } from '../json/syntax.ts';

/** Time allowed for a body to arrive; the same as for a gRPC message. */
export const BODY_TIMEOUT_MS = 600_000;

/** The client of a body that has waited this long for its turn may have given up. */
const LONG_WAIT_MS = 1_000;
/** Its close is queued behind the body, and is given this long to show once that has been read. */
const CLOSE_NOTICE_MS = 100;

/** How much of an unwanted body is discarded so that its sender can still read the error. */
export const MAX_DROPPED_BYTES = 32 * 1024 * 1024;

/** Fragments of an object are joined at this count, because each has a fixed memory overhead. */
const MAX_PARTS = 1_024;

export type BodyProblem = 'too-large' | 'timeout' | 'aborted' | 'over-budget' | 'invalid-utf8';

/** So much of a body has been read from its socket before anybody asks for it. */
const READ_AHEAD_BYTES = 64 * 1024;
/** A body that waits for its turn holds that much outside every account, so only this many may wait. */
const MAX_WAITING_UPLOADS = 256;

export type BodyAccounts = Pick<Accounts, 'http_requests' | 'uploads'>;

/** A buffer that grows by doubling. Keeping tiny chunks separately would cost far more than their size. */
export class BodyBuffer {
  #memory: Buffer = Buffer.alloc(0);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get capacityBytes(): number {
    return this.#memory.length;
  }

  add(part: Uint8Array): void {
    const needed = this.#length + part.length;
    if (needed > this.#memory.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#memory.length));
      this.#memory.copy(grown, 0, 0, this.#length);
      this.#memory = grown;
    }
    this.#memory.set(part, this.#length);
    this.#length = needed;
  }

  clear(): void {
    this.#memory = Buffer.alloc(0);
    this.#length = 0;
  }

  /** Returns null for invalid UTF-8 rather than passing replacement characters on as client data. */
  text(): string | null {
    const bytes = this.#memory.subarray(0, this.#length);
    return isUtf8(bytes) ? bytes.toString('utf8') : null;
  }
}

/** Whether the announced body is so far above `maxBytes` that it is not even discarded. */
export function isRefusedUnread({ headers }: IncomingMessage, maxBytes: number): boolean {
  return Number(headers['content-length'] ?? 0) > maxBytes + MAX_DROPPED_BYTES;
}

/** Reads a whole body as text and calls `done` exactly once. */
export function readBody(
  request: IncomingMessage,
  maxBytes: number,
  memory: BodyAccounts,
  env: Env,
  done: (problem: BodyProblem | null, text: string) => void,
): void {
  const declared = Number(request.headers['content-length'] ?? 0);
  if (isRefusedUnread(request, maxBytes)) {
    done('too-large', '');
    return;
  }
  const body = new BodyBuffer();
  let droppedBytes = 0;
  let timer = env.setTimer(BODY_TIMEOUT_MS, () => finish('timeout'));
  let held: Reservation | null = null;
  const finish = (problem: BodyProblem | null): void => {
    held?.release();
    turn?.release();
    timer.cancel();
    request.off('data', onData);
    request.off('end', onEnd);
    request.off('close', onClose);
    const text = problem === null ? body.text() : '';
    if (problem === null && droppedBytes > 0) done('too-large', '');
    else if (text === null) done('invalid-utf8', '');
    else done(problem, text);
  };
  const onData = (part: Buffer): void => {
    if (droppedBytes > 0 || body.length + part.length > maxBytes) {
      droppedBytes += part.length;
      held?.release();
      body.clear();
      if (droppedBytes > MAX_DROPPED_BYTES) finish('too-large');
    } else if (hasRoomFor(body.length + part.length)) body.add(part);
    else finish('over-budget');
  };
  const hasRoomFor = (bytes: number): boolean => {
    if (bytes < CALL_BYTES) return true;
    held ??= memory.http_requests.open(peerAddressOf(request.socket));
    return held.tryResize(bytes);
  };
  const enteredMs = env.monotonicMs();
  let waitedMs = 0;
  const read = (): void => {
    waitedMs = env.monotonicMs() - enteredMs;
    request.on('data', onData);
  };
  const onEnd = (): void => {
    if (waitedMs < LONG_WAIT_MS) finish(null);
    else {
      // A request also closes after its end, so from here on only the socket tells.
      request.off('close', onClose);
      timer.cancel();
      timer = env.setTimer(CLOSE_NOTICE_MS, () => finish(request.socket.writable ? null : 'aborted'));
    }
  };
  const onClose = (): void => finish('aborted');
  // HTTP/2 never waits: a stream's window would fill our memory outside the budget, not the kernel's.
  const claimedBytes = request.httpVersionMajor === 2 ? 0 : Math.min(declared, maxBytes);
  const turn = readInTurn(memory.uploads, request, claimedBytes, read);
  request.on('end', onEnd);
  request.on('close', onClose);
}

/**
 * Lets large bodies begin in turn. Read side by side, a burst of them would fill their account before one has
 * ended. A declared length is only a claim, so it gets nobody refused, and a body that stalls goes on without
 * it.
 */
function readInTurn(
  uploads: Budget,
  request: IncomingMessage,
  bytes: number,
  read: () => void,
): Reservation | null {
  if (!(bytes > READ_AHEAD_BYTES) || uploads.waiterCount >= MAX_WAITING_UPLOADS) {
    read();
    return null;
  }
  const peer = peerAddressOf(request.socket);
  const turn = uploads.open(peer);
  const granted = (): void => {
    let sinceBytes = 0;
    const endTurn = (): void => void request.off('data', onData);
    // A trickle does not count as progress, or it could keep its turn for minutes.
    const onData = ({ length }: Buffer): void => {
      sinceBytes += length;
      if (sinceBytes < READ_AHEAD_BYTES || turn.bytes === 0) return;
      sinceBytes = 0;
      turn.progressed();
      turn.stalled(endTurn);
    };
    turn.stalled(endTurn);
    read();
    request.on('data', onData);
  };
  if (turn.resizeOrWait(bytes, { peer, granted })) granted();
  return turn;
}

/** Splits a byte stream into JSON objects. Tracks only brackets and strings; `decodeJson` validates. */
export class ObjectSplitter {
  readonly #maxCharacters: number;
  readonly #decoder = new StringDecoder('utf8');
  /** Scanned fragments of the current object. One growing string would be copied on every scan. */
  #scanned: string[] = [];
  #scannedCharacters = 0;
  /** Input not yet moved to `#scanned`. */
  #text = '';
  /** The length of the string that `#text` was cut from, which it keeps alive. */
  #sourceCharacters = 0;
  /** Scan position in `#text`. */
  #at = 0;
  #depth = 0;
  #inString = false;

  /** @param maxCharacters length limit of one object */
  constructor(maxCharacters: number) {
    this.#maxCharacters = maxCharacters;
  }

  feed(bytes: Buffer): void {
    this.#text += this.#decoder.write(bytes);
    this.#sourceCharacters = this.#text.length;
  }

  /** Returns the next object, or null if it is incomplete. @throws JsonError if it is too long */
  next(): string | null {
    if (this.#scanned.length === 0) {
      this.#drop(skipWhitespace(this.#text, 0));
      if (this.#text === '') return null;
      // Not an object: let `decodeJson` report it.
      if (this.#text[0] !== '{') return this.#take(this.#text.length);
    }
    const text = this.#text;
    while (this.#at < text.length) {
      const character = text[this.#at++];
      if (this.#inString) {
        if (character === '\\') this.#at++;
        else if (character === '"') this.#inString = false;
      } else if (character === '"') this.#inString = true;
      else if (character === '{' || character === '[') this.#depth++;
      else if ((character === '}' || character === ']') && --this.#depth === 0) return this.#take(this.#at);
    }
    if (text === '') return null;
    this.#scanned.push(text);
    if (this.#scanned.length === MAX_PARTS) this.#scanned = [this.#scanned.join('')];
    this.#scannedCharacters += text.length;
    this.#text = '';
    // Stays at 1 after a trailing backslash, which skips the escaped character.
    this.#at -= text.length;
    if (this.#scannedCharacters > this.#maxCharacters) throw new JsonError('request body is too large');
    return null;
  }

  /** Characters buffered and not yet returned by `next`. */
  get heldCharacters(): number {
    return this.#scannedCharacters + this.#text.length;
  }

  /** Whether the input so far ends inside an object. */
  get isIncomplete(): boolean {
    return this.#scanned.length > 0 || skipWhitespace(this.#text, 0) < this.#text.length;
  }

  #take(end: number): string {
    const value = this.#scanned.join('') + this.#text.slice(0, end);
    this.#scanned = [];
    this.#scannedCharacters = 0;
    this.#drop(end);
    this.#at = 0;
    this.#depth = 0;
    return value;
  }

  /** Copies a short rest, so that `heldCharacters` is at least half of what is held. */
  #drop(characters: number): void {
    this.#text = this.#text.slice(characters);
    if (this.#text === '' || 2 * this.#text.length >= this.#sourceCharacters) return;
    this.#text = Buffer.from(this.#text, 'utf16le').toString('utf16le');
    this.#sourceCharacters = this.#text.length;
  }
}
