/** Everything outgoing to one peer: the control and log links, calls, and the snapshot in transfer. */

import type { Done } from '../errors.ts';
import { formatId } from '../membership/ids.ts';
import { errorOf, PeerError } from './errors.ts';
import { decodeFrames, encodeFrames, FrameKind, frame, readTexts } from './frames.ts';
import type { Channel } from './handshake.ts';
import { Link } from './link.ts';
import type { CallDone, MessageKind, OutgoingMessage, SnapshotContent } from './network.ts';
import type { PeerContext, Route } from './options.ts';
import { OutgoingStream } from './outgoing-stream.ts';
import type { Process } from './process.ts';
import { SnapshotSender } from './snapshot-sender.ts';

export interface PeerListener {
  /** Messages to the peer were dropped, or may have been. */
  onDrop(): void;
  /** The peer reports that this member was removed from the cluster. */
  onRemoved(): void;
  /** The peer reports that this process runs on a copy of the member's data folder. */
  onFoundCopy(): void;
  /** The control link has opened. */
  onConnected(process: Process): void;
  /** The control link has found that nothing listens at any of the peer's URLs. */
  onNoListener(): void;
}

export class Peer {
  readonly #context: PeerContext;
  readonly #listener: PeerListener;
  readonly #controlLink: Link;
  readonly #logLink: Link;
  readonly #probes = new Set<OutgoingStream>();
  #snapshot: SnapshotSender | null = null;
  /** The last snapshot's, if that got no connection. An open link may have outlived its route. */
  #failedRoute: Route | null = null;
  #closed = false;

  constructor(context: PeerContext, listener: PeerListener) {
    this.#context = context;
    this.#listener = listener;
    this.#controlLink = this.#link('control');
    this.#logLink = this.#link('log');
  }

  get connectedSinceMs(): number | null {
    return this.#controlLink.openSinceMs;
  }

  /** The key that the other end of the open control link has shown. */
  get provenKey(): string | undefined {
    return this.#controlLink.stream?.provenKey;
  }

  get isLogDown(): boolean {
    return this.#logLink.openSinceMs === null || this.#logLink.isInDoubt;
  }

  /** Tries the URLs in turn. `done` is called asynchronously. */
  probe([url, ...others]: readonly string[], done: (process: Process | null) => void): void {
    if (url === undefined || this.#closed) {
      this.#context.env.afterPoll(() => done(null));
      return;
    }
    const stream: OutgoingStream = new OutgoingStream(this.#context, { url, isReversed: false }, 'probe', {
      onOpen: () => stream.end(new PeerError('PEER_CLOSED', 'the probe is done')),
      onFrame() {},
      onRoom() {},
      onEnd: () => {
        this.#probes.delete(stream);
        if (stream.process === null) this.probe(others, done);
        else done(stream.process);
      },
    });
    this.#probes.add(stream);
  }

  setUrls(urls: readonly string[]): void {
    this.#controlLink.setUrls(urls);
    this.#logLink.setUrls(urls);
  }

  /** Ends the streams to a peer that would no longer be let in. */
  recheck(): void {
    this.#controlLink.stream?.recheck();
    this.#logLink.stream?.recheck();
    this.#snapshot?.recheck();
  }

  /** Skips the reconnection backoff. Used when the peer has connected to us, and so is probably up. */
  retryNow(): void {
    this.#controlLink.retryNow();
    this.#logLink.retryNow();
  }

  send(message: OutgoingMessage, kind: MessageKind): void {
    if (kind === 'append') this.#context.traffic.sentAppends++;
    (kind === 'append' ? this.#logLink : this.#controlLink).send(message);
  }

  flush(): void {
    this.#controlLink.flush();
    this.#logLink.flush();
  }

  /** @param done called asynchronously, after `content` has been closed */
  sendSnapshot(message: Uint8Array, content: SnapshotContent, done: Done): void {
    const { env } = this.#context;
    if (this.#snapshot !== null) {
      content.close();
      env.afterPoll(() => done(new PeerError('PEER_BUSY', 'another snapshot is on its way to this peer')));
      return;
    }
    const route = this.#snapshotRoute();
    this.#snapshot = new SnapshotSender(this.#context, route, message, content, (error) => {
      this.#failedRoute = this.#snapshot!.wasOpen ? null : route;
      this.#snapshot = null;
      if (error !== null && !this.#closed) {
        this.#context.logger.log(`snapshot ${this.#context.to}`, 'warn', 'snapshot to a peer failed', {
          ...this.#logFields(),
          reason: error.message,
        });
      }
      done(error);
    });
  }

  call(method: string, request: Uint8Array, timeoutMs: number, done: CallDone): void {
    const { env, to, limits } = this.#context;
    const { stream } = this.#controlLink;
    const refuse = (error: PeerError): void => env.afterPoll(() => done(error, null));
    // A stream that is ending fails its calls, and their callbacks may retry synchronously.
    if (!stream?.isOpen) {
      refuse(new PeerError('PEER_UNREACHABLE', `no connection to member ${formatId(to)}`));
      return;
    }
    if (stream.callCount >= limits.maxCalls) {
      refuse(new PeerError('PEER_BUSY', `too many calls to member ${formatId(to)}`));
      return;
    }
    const bytes = encodeFrames([
      frame(FrameKind.method, Buffer.from(method, 'utf8')),
      frame(FrameKind.body, request),
    ]);
    if (bytes.length > limits.maxMessageBytes) {
      refuse(new PeerError('PEER_PROTOCOL', 'the request is too long'));
      return;
    }
    if (stream.callCount > 0 && stream.callBytes + bytes.length > limits.maxCallBytes) {
      refuse(new PeerError('PEER_BUSY', `the calls to member ${formatId(to)} hold too many bytes`));
      return;
    }
    const timer = env.setTimer(timeoutMs, () => {
      cancel();
      done(new PeerError('PEER_TIMEOUT', `member ${formatId(to)} did not answer in time`), null);
    });
    const cancel = stream.call(bytes, (error, response) => {
      timer.cancel();
      const result = error ?? decodeResponse(response);
      if (!(result instanceof Error)) done(null, result);
      else if (error === null || error instanceof PeerError) done(result, null);
      else done(new PeerError('PEER_UNREACHABLE', error.message, { cause: error }), null);
    });
  }

  close(): void {
    this.#closed = true;
    this.#controlLink.close();
    this.#logLink.close();
    for (const probe of this.#probes) probe.end(new PeerError('PEER_CLOSED', 'this side has closed'));
    this.#snapshot?.cancel(new PeerError('PEER_CLOSED', 'this side has closed'));
  }

  #snapshotRoute(): Route {
    const { route } = this.#controlLink;
    if (this.#failedRoute === null) return route;
    return { ...route, isReversed: !this.#failedRoute.isReversed && this.#context.dialBackOffer() !== null };
  }

  #link(channel: Channel): Link {
    const { logger } = this.#context;
    const cause = `${channel} ${this.#context.to}`;
    return new Link(this.#context, channel, {
      onDrop: () => this.#listener.onDrop(),
      onOpen: ({ url, isReversed }) => {
        const fields = { ...this.#logFields(), channel, url };
        if (isReversed)
          logger.log(`up ${cause}`, 'warn', 'a peer that could not be dialled has dialled back', fields);
        else logger.log(`up ${cause}`, 'info', 'connected to a peer', fields);
        logger.forget(`down ${cause}`);
        if (channel === 'control') this.#listener.onConnected(this.#controlLink.stream!.process!);
      },
      onNoListener: () => {
        if (channel === 'control') this.#listener.onNoListener();
      },
      onDown: (error, url, wasOpen) => {
        logger.forget(`up ${cause}`);
        const message = wasOpen ? 'lost the connection to a peer' : 'cannot connect to a peer';
        const { code, message: reason } = error;
        logger.log(`down ${cause}`, 'warn', message, { ...this.#logFields(), channel, url, code, reason });
        // The line above is held back, since the attempts before this one have failed too.
        if (code === 'PEER_DUPLICATE')
          logger.log(code, 'error', 'a peer refuses this process', { ...this.#logFields(), code, reason });
        if (code === 'PEER_REMOVED') this.#listener.onRemoved();
        if (code === 'PEER_COPY') this.#listener.onFoundCopy();
        if (channel === 'control' && code === 'PEER_TIMEOUT') this.#logLink.closeIfSilent();
      },
    });
  }

  #logFields(): Record<string, string> {
    return { 'remote-member-id': formatId(this.#context.to) };
  }
}

/** Returns the body of a call's response, or the error that it carries. */
function decodeResponse(response: Uint8Array | null): Uint8Array | Error {
  try {
    const [outcome] = decodeFrames(response ?? new Uint8Array(0));
    if (outcome?.kind === FrameKind.body) return outcome.bytes;
    if (outcome?.kind === FrameKind.failure || outcome?.kind === FrameKind.refusal)
      return errorOf(readTexts(outcome, 'code', 'message'));
    return new PeerError('PEER_PROTOCOL', 'the answer to a call cannot be read');
  } catch (error) {
    if (error instanceof PeerError) return error;
    throw error;
  }
}
