/**
 * The gRPC handlers of the peer port.
 *
 * Every stream and call must pass the handshake before its body is decoded. A malformed or unexpected frame
 * ends the stream, and nothing from its gRPC message is delivered. A peer has at most one stream per channel
 * and one snapshot; a new one replaces the old, whose connection must have died unnoticed.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import {
  type Handler,
  type HandlerTable,
  type Metadata,
  remoteAddressOf,
  Status,
  type StreamCall,
  type StreamListener,
  type UnaryCall,
} from '@quorate/grpc-server';
import type { Timer } from '../env.ts';
import { formatId } from '../membership/ids.ts';
import { challengeCaller, quotesTicket } from './challenge.ts';
import { encodeCluster } from './cluster-view.ts';
import { DialBackWaiters } from './dial-back.ts';
import { failureOf, PeerError, REFUSAL_STATUS } from './errors.ts';
import {
  decodeFrames,
  encodeFrames,
  type Frame,
  FrameKind,
  frame,
  jsonFrame,
  numberFrame,
} from './frames.ts';
import type { Proof } from './gatekeeper.ts';
import {
  type Caller,
  checkHandshake,
  checkLevel,
  claimOf,
  isRefusal,
  LEVEL_FIELD,
  Path,
  parseLevel,
  type Refusal,
  refusalFrame,
  removedRefusal,
  welcomeFrame,
} from './handshake.ts';
import { IncomingSnapshot } from './incoming-snapshot.ts';
import type { CallHandler, SnapshotListener } from './network.ts';
import type { ClusterView, DialBackOffer, TransportContext } from './options.ts';
import type { Claim } from './owner.ts';
import { type PeerTraffic, SnapshotSaves } from './traffic.ts';

/** What the handlers need to know about, and report to, the owner of the peer list. */
export interface PeerDirectory {
  /** Whether `id` is a member or an admitted remote. */
  isKnown(id: bigint): boolean;
  isRemoved(id: bigint): boolean;
  onClaim(claim: Claim): void;
  admitsRemotes(): boolean;
  /** Registers the URLs that a caller advertises. @returns false if it cannot be admitted */
  admit(from: bigint, peerUrls: readonly string[]): boolean;
  /** The peer is probably up, and worth dialling now. */
  onCalledBy(from: bigint): void;
  onLastStreamClosed(from: bigint): void;
  traffic(from: bigint): PeerTraffic;
  describe(): ClusterView;
}

/** Frames such as pongs are dropped while this much is queued for a peer that does not read. */
const MAX_UNREAD_BYTES = 64 * 1024;

type CallKind = 'messages' | 'snapshot' | 'call';

interface OpenStream {
  readonly from: bigint;
  readonly caller: Caller;
  readonly proof: Proof | null;
  readonly call: StreamCall;
}

interface MessageStream extends OpenStream, DialBackOffer, Pick<Caller, 'channel' | 'dialsBack'> {
  heardMs: number;
  /** Since the last keep-alive timer. */
  wasPinged: boolean;
}

const UNASKED_PONG = numberFrame(FrameKind.pong, 0);
const IGNORE_STREAM: StreamListener = { onMessage() {}, onHalfClose() {} };

export class PeerHandlers {
  onMessage: (from: bigint, message: Uint8Array) => void = () => {};
  onSnapshot: SnapshotListener | null = null;
  readonly callHandlers = new Map<string, CallHandler>();
  readonly snapshotSaves = new SnapshotSaves();
  readonly #context: TransportContext;
  readonly #peers: PeerDirectory;
  /** By peer and channel. */
  readonly #streams = new Map<string, MessageStream>();
  readonly #snapshots = new Map<bigint, OpenStream & { readonly content: IncomingSnapshot }>();
  readonly #dialBackWaiters = new DialBackWaiters();
  #keepAliveTimer: Timer;

  constructor(context: TransportContext, peers: PeerDirectory) {
    this.#peers = peers;
    this.#context = context;
    this.#keepAliveTimer = this.#armKeepAlive();
  }

  get handlers(): HandlerTable {
    const openMessages = (call: StreamCall): StreamListener => {
      // Before the exchange of proofs, which a caller breaks off if it knows this member by another key.
      const claim = claimOf(call.metadata);
      if (claim !== null) this.#peers.onClaim(claim);
      return challengeCaller(this.#context, call, (proof) => this.#openMessages(call, proof));
    };
    const openSnapshot = (call: StreamCall): StreamListener =>
      challengeCaller(this.#context, call, (proof) => this.#openSnapshot(call, proof));
    return new Map<string, Handler>([
      [Path.messages, { kind: 'stream', open: openMessages }],
      [Path.snapshot, { kind: 'stream', open: openSnapshot }],
      [Path.call, { kind: 'unary', handle: (request, call) => this.#handleCall(request, call) }],
      [Path.cluster, { kind: 'unary', handle: (_, call) => this.#describeTo(call) }],
    ]);
  }

  /** Ends the streams of callers that are no longer peers, with a refusal that says why. */
  membershipChanged(): void {
    for (const { caller, proof, call } of [...this.#streams.values(), ...this.#snapshots.values()]) {
      const refusal = this.#recheck(caller, proof);
      if (refusal !== null) this.#refuse(call, refusal);
    }
  }

  /** The checks whose outcome can change while a member's stream is open. */
  #checkStanding({ from, featureLevel }: Caller, proof: Proof | null): Refusal | null {
    const { clusterLevel, gatekeeper } = this.#context;
    return checkLevel(from, featureLevel, clusterLevel()) ?? gatekeeper?.check(from, proof) ?? null;
  }

  #checkProcess({ from, process }: Caller): Refusal | null {
    const objection = this.#context.judge?.check(from, process);
    return objection ? { ...objection, from } : null;
  }

  /** A call names no lineage, so it is judged by the control stream of its process. A probe is not judged. */
  #judge(caller: Caller, kind: CallKind): Refusal | null {
    const { from, process, channel } = caller;
    const { judge } = this.#context;
    if (judge === null || (kind === 'messages' && channel === 'probe')) return null;
    if (kind === 'call') {
      const opened = this.#streams.get(streamKey(from, 'control'))?.caller.process.incarnation ?? '';
      if (opened === process.incarnation) return null;
      return { code: 'PEER_BUSY', message: 'the caller has no control stream here', from };
    }
    const refusal = this.#checkProcess(caller);
    if (refusal !== null) judge.onRefused(from, process);
    return refusal;
  }

  #recheck(caller: Caller, proof: Proof | null): Refusal | null {
    const { from } = caller;
    if (this.#peers.isKnown(from)) return this.#checkStanding(caller, proof) ?? this.#checkProcess(caller);
    if (this.#peers.isRemoved(from)) return removedRefusal(from);
    return { code: 'PEER_UNKNOWN', message: `${formatId(from)} is not a member of this cluster`, from };
  }

  /** A release that is too old learns so here, before it writes a data folder for this cluster. */
  #describeTo(call: UnaryCall): void {
    const refusal = checkLevel(
      null,
      parseLevel(call.metadata.get(LEVEL_FIELD)),
      this.#context.clusterLevel(),
    );
    if (refusal === null) call.reply(encodeCluster(this.#peers.describe()));
    else call.fail(REFUSAL_STATUS[refusal.code], refusal.message);
  }

  hasStreamFrom(peer: bigint): boolean {
    return this.#snapshots.has(peer) || [...this.#streams.values()].some(({ from }) => from === peer);
  }

  dialBackOffer(peer: bigint): MessageStream | null {
    const stream = this.#streams.get(streamKey(peer, 'control'));
    return stream?.dialsBack ? stream : null;
  }

  requestDialBack(peer: bigint, url: string, take: (socket: Socket) => void): () => void {
    this.#askToDialBack(peer);
    return this.#dialBackWaiters.add(peer, url, take);
  }

  #askToDialBack(peer: bigint): void {
    const stream = this.dialBackOffer(peer);
    if (stream !== null) sendIfRead(stream.call, frame(FrameKind.dialBack));
  }

  /** Takes a CONNECT request and its connection. */
  acceptDialBack({ url, headersDistinct, socket }: IncomingMessage): void {
    const metadata = { get: (name: string) => headersDistinct[name]?.[0] };
    const address = remoteAddressOf(socket) ?? 'local';
    const caller = url === Path.dialBack ? this.#checkByTicket(metadata, address) : null;
    if (caller === null || isRefusal(caller)) socket.destroy();
    else this.#dialBackWaiters.accept(caller.from, socket);
  }

  close(): void {
    this.#keepAliveTimer.cancel();
    for (const { call } of this.#streams.values()) call.end(Status.UNAVAILABLE, 'this member is stopping');
    for (const { call } of this.#snapshots.values()) call.end(Status.UNAVAILABLE, 'this member is stopping');
    this.#streams.clear();
    const error = new PeerError('PEER_CLOSED', 'this member is stopping');
    for (const { content } of this.#snapshots.values()) content.fail(error);
    this.#snapshots.clear();
  }

  /**
   * Shows life unasked where the caller may have to wait long: a snapshot is being installed, or its ping is
   * behind a large entry on a slow link. If nothing arrives at all, the listener ends the connection.
   */
  #armKeepAlive(): Timer {
    const { env, limits } = this.#context;
    return env.setTimer(limits.pingIntervalMs, () => {
      this.#keepAliveTimer = this.#armKeepAlive();
      for (const { call, content } of this.#snapshots.values()) sendIfRead(call, content.signOfLife);
      for (const stream of this.#streams.values()) {
        if (stream.channel === 'log' && !stream.wasPinged) sendIfRead(stream.call, UNASKED_PONG);
        stream.wasPinged = false;
      }
      // Again, since a brief fault may have foiled the peer's attempt.
      for (const peer of this.#dialBackWaiters.peers) this.#askToDialBack(peer);
    });
  }

  #openMessages(call: StreamCall, proof: Proof | null): StreamListener {
    const caller = this.#accept(call, proof, true);
    if (caller === null) return IGNORE_STREAM;
    const { env } = this.#context;
    const { from, channel, dialsBack } = caller;
    if (channel === 'probe') {
      call.end();
      return IGNORE_STREAM;
    }
    const key = streamKey(from, channel);
    this.#streams.get(key)?.call.end(Status.ABORTED, 'replaced by a newer stream');
    const openedMs = env.monotonicMs();
    const open = {
      from,
      caller,
      proof,
      call,
      channel,
      dialsBack,
      openedMs,
      heardMs: openedMs,
      wasPinged: false,
    };
    this.#streams.set(key, open);
    const forget = (): void => {
      if (this.#streams.get(key) !== open) return;
      this.#streams.delete(key);
      this.#reportIfLastStream(from);
    };
    call.onCancel(forget);
    this.#peers.onCalledBy(from);
    const traffic = this.#peers.traffic(from);
    const deliver = (message: Uint8Array): void => {
      if (channel === 'log') traffic.receivedAppends++;
      this.onMessage(from, message);
    };
    return {
      onMessage: (bytes) => {
        const frames = this.#decode(call, caller, bytes, (frame) => {
          if (frame.kind === FrameKind.ping) return frame.bytes.length <= 16;
          return frame.kind === FrameKind.message && frame.bytes.length > 0;
        });
        if (frames === null) {
          forget();
          return;
        }
        for (const frame of frames) {
          if (this.#streams.get(key) !== open) return;
          if (frame.kind === FrameKind.message) deliver(frame.bytes);
          else {
            open.wasPinged = true;
            open.heardMs = env.monotonicMs();
            sendIfRead(call, { ...frame, kind: FrameKind.pong });
          }
        }
      },
      onHalfClose: () => {
        forget();
        call.end();
      },
    };
  }

  #openSnapshot(call: StreamCall, proof: Proof | null): StreamListener {
    const caller = this.#accept(call, proof, false);
    if (caller === null) return IGNORE_STREAM;
    const { env, limits } = this.#context;
    const { from } = caller;
    const traffic = this.#peers.traffic(from);
    const listener = this.onSnapshot;
    if (listener === null) {
      this.#refuse(call, { code: 'PEER_BUSY', message: 'no snapshots are taken in here now', from });
      return IGNORE_STREAM;
    }
    const older = this.#snapshots.get(from);
    if (older !== undefined) {
      this.#snapshots.delete(from);
      older.call.end(Status.ABORTED, 'replaced by a newer snapshot');
      older.content.fail(new PeerError('PEER_UNREACHABLE', 'the snapshot was interrupted'));
    }
    const startMs = env.monotonicMs();
    let arrivedMs: number | null = null;
    const recordOutcome = traffic.snapshotsReceived.begin(startMs);
    let succeeded = false;
    const content = new IncomingSnapshot(call, limits.snapshotWindowBytes, () => {
      if (!succeeded) traffic.receivedFailures++;
      recordOutcome(succeeded, env.monotonicMs());
    });
    const open = { from, caller, proof, call, content };
    const isInOrder = snapshotFrameOrder();
    const forget = (): void => {
      if (this.#snapshots.get(from) !== open) return;
      this.#snapshots.delete(from);
      this.#reportIfLastStream(from);
    };
    const finish = (error: Error | null): void => {
      if (this.#snapshots.get(from) !== open) return;
      forget();
      succeeded = error === null;
      if (succeeded && arrivedMs !== null) this.snapshotSaves.observe(startMs, arrivedMs, env.monotonicMs());
      const outcome =
        error === null ? frame(FrameKind.success) : jsonFrame(FrameKind.failure, failureOf(error));
      call.write(encodeFrames([outcome]));
      call.end();
      // Fails any further read and records the outcome.
      content.fail(new PeerError('PEER_CLOSED', 'the snapshot is done'));
    };
    this.#snapshots.set(from, open);
    call.onCancel(() => {
      forget();
      content.fail(new PeerError('PEER_UNREACHABLE', 'the snapshot was interrupted'));
    });
    return {
      onMessage: (bytes) => {
        const frames = this.#decode(call, caller, bytes, isInOrder);
        if (frames === null) {
          forget();
          content.fail(new PeerError('PEER_PROTOCOL', 'the snapshot stream was damaged'));
          return;
        }
        for (const part of frames) {
          if (this.#snapshots.get(from) !== open) return;
          if (part.kind === FrameKind.message) listener(from, part.bytes, content, finish);
          else if (part.kind === FrameKind.chunk) content.add(part.bytes);
          else {
            arrivedMs = env.monotonicMs();
            content.complete();
          }
        }
      },
      onHalfClose: () => {
        if (content.isComplete) return;
        forget();
        call.end(Status.INVALID_ARGUMENT, 'the snapshot is not complete');
        content.fail(new PeerError('PEER_PROTOCOL', 'the snapshot is not complete'));
      },
    };
  }

  #handleCall(request: Uint8Array, call: UnaryCall): void {
    const caller = this.#checkByTicket(call.metadata, call.peer);
    if (isRefusal(caller)) {
      call.reply(encodeFrames([refusalFrame(this.#context.own, caller)]));
      return;
    }
    this.#peers.traffic(caller.from).receivedBytes += request.length;
    const reply = (error: Error | null, response: Uint8Array | null): void => {
      const outcome =
        error === null
          ? frame(FrameKind.body, response ?? new Uint8Array(0))
          : jsonFrame(FrameKind.failure, failureOf(error));
      call.reply(encodeFrames([outcome]));
    };
    let frames: Frame[];
    try {
      frames = decodeFrames(request);
    } catch (error) {
      reply(error as Error, null);
      return;
    }
    const [method, body, ...rest] = frames;
    if (method?.kind !== FrameKind.method || body?.kind !== FrameKind.body || rest.length > 0) {
      reply(new PeerError('PEER_PROTOCOL', 'a call is a method and a request'), null);
      return;
    }
    const name = Buffer.from(method.bytes).toString('utf8').slice(0, 64);
    const handler = this.callHandlers.get(name);
    if (handler === undefined) reply(new PeerError('PEER_METHOD', `there is no method ${name}`), null);
    // Copied because the request bytes are valid only during this turn.
    else handler(caller.from, Uint8Array.from(body.bytes), reply);
  }

  /** Completes the handshake of a stream. @returns null if the caller was refused */
  #accept(call: StreamCall, proof: Proof | null, isMessageStream: boolean): Caller | null {
    const caller = this.#checkCaller(
      call.metadata,
      call.peer,
      isMessageStream ? 'messages' : 'snapshot',
      () => proof,
    );
    const { from } = caller;
    // A member that joins is let in once it has answered at its URL, which must not wait for the backoff.
    if (
      proof !== null &&
      isRefusal(caller) &&
      caller.code === 'PEER_UNPROVEN' &&
      this.#context.gatekeeper?.needsDial(proof.opening.caller, proof.key)
    )
      this.#peers.onCalledBy(proof.opening.caller);
    if (isRefusal(caller)) this.#refuse(call, caller);
    else if (isMessageStream && !['control', 'log', 'probe'].includes(caller.channel))
      this.#refuse(call, { code: 'PEER_HANDSHAKE', message: 'there is no such channel', from });
    else if (
      isMessageStream &&
      caller.channel !== 'probe' &&
      !this.#peers.admit(caller.from, caller.peerUrls)
    )
      this.#refuse(call, { code: 'PEER_BUSY', message: 'too many callers are unknown here', from });
    else {
      call.write(encodeFrames([welcomeFrame(this.#context.own, this.#context.judge?.own())]));
      return caller;
    }
    return null;
  }

  #checkByTicket(metadata: Pick<Metadata, 'get'>, address: string): Caller | Refusal {
    return this.#checkCaller(metadata, address, 'call', (from) => {
      const proof = this.#streams.get(streamKey(from, 'control'))?.proof ?? null;
      return proof !== null && quotesTicket(metadata, proof) ? proof : null;
    });
  }

  #checkCaller(
    metadata: Pick<Metadata, 'get'>,
    address: string,
    kind: CallKind,
    proofOf: (from: bigint) => Proof | null,
  ): Caller | Refusal {
    const { own, logger } = this.#context;
    let caller = checkHandshake(
      metadata,
      own,
      this.#peers,
      kind === 'messages' && this.#peers.admitsRemotes(),
    );
    if (!isRefusal(caller)) caller = this.#checkStanding(caller, proofOf(caller.from)) ?? caller;
    if (!isRefusal(caller)) caller = this.#judge(caller, kind) ?? caller;
    if (isRefusal(caller)) {
      const { code, message, from } = caller;
      const name = from === null ? 'unknown' : formatId(from);
      logger.log(`refused ${code} ${name}`, 'warn', 'refused a peer', {
        'remote-address': address,
        'remote-member-id': name,
        code,
        reason: message,
      });
    }
    return caller;
  }

  #refuse(call: StreamCall, refusal: Refusal): void {
    call.write(encodeFrames([refusalFrame(this.#context.own, refusal)]));
    call.end(REFUSAL_STATUS[refusal.code], refusal.message);
    for (const [key, open] of this.#streams) {
      if (open.call !== call) continue;
      this.#streams.delete(key);
      this.#reportIfLastStream(open.from);
    }
    for (const [from, open] of this.#snapshots) {
      if (open.call !== call) continue;
      this.#snapshots.delete(from);
      open.content.fail(new PeerError(refusal.code, refusal.message));
      this.#reportIfLastStream(from);
    }
  }

  #reportIfLastStream(from: bigint): void {
    if (!this.hasStreamFrom(from)) this.#peers.onLastStreamClosed(from);
  }

  /** Decodes one gRPC message. On a protocol violation it ends the stream and returns null. */
  #decode(
    call: StreamCall,
    { from }: Caller,
    bytes: Uint8Array,
    isExpected: (frame: Frame) => boolean,
  ): Frame[] | null {
    let reason: string;
    const traffic = this.#peers.traffic(from);
    traffic.receivedBytes += bytes.length;
    try {
      const frames = decodeFrames(bytes);
      if (frames.every(isExpected)) return frames;
      reason = 'a frame that does not belong here';
    } catch (error) {
      reason = (error as Error).message;
    }
    traffic.receivedFailures++;
    const name = formatId(from);
    this.#context.logger.log(`broken ${name}`, 'warn', 'ended a stream of a peer that breaks the protocol', {
      'remote-address': call.peer,
      'remote-member-id': name,
      reason,
    });
    call.end(Status.INVALID_ARGUMENT, reason);
    return null;
  }
}

function streamKey(from: bigint, channel: string): string {
  return `${from}/${channel}`;
}

function sendIfRead(call: StreamCall, reply: Frame): void {
  if (call.queuedBytes < MAX_UNREAD_BYTES) call.write(encodeFrames([reply]));
}

/** Accepts one message, then chunks, then one end. It must see each frame of a stream once. */
function snapshotFrameOrder(): (frame: Frame) => boolean {
  let previous: Frame['kind'] | null = null;
  return ({ kind }) => {
    const isInOrder =
      previous === null
        ? kind === FrameKind.message
        : previous !== FrameKind.end && (kind === FrameKind.chunk || kind === FrameKind.end);
    previous = kind;
    return isInOrder;
  };
}
