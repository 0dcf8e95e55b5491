/**
 * Passes the calls of clients on to etcd, while this cluster follows it. Clients know both clusters then, and
 * many of them do not try another endpoint after a refusal, however it is worded.
 *
 * Messages pass as they are, with the caller's own token. A call that cannot be passed on goes to the
 * member's own handler, which turns it away. A member loads this module only if it starts as a follower.
 *
 * Many an etcd has no users, and admits whoever has a certificate. So the member shows its own only for
 * callers who have shown one to it.
 */
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import type { Client, ClientDuplexStream, Metadata, StatusObject } from '@grpc/grpc-js';
import {
  type CallContext,
  type Handler,
  type HandlerTable,
  Status,
  type StreamCall,
  type StreamListener,
  type UnaryCall,
} from '@quorate/grpc-server';
import { MoveState_Phase as Phase, services } from '@quorate/proto';
import type { ServerConfig } from '../config/config.ts';
import { isSecure } from '../config/urls.ts';
import type { ServedMember } from '../member/views.ts';
import { isLoginForMove } from '../services/auth/request-tests.ts';
import { failStream } from '../services/streams.ts';
import { refuse } from '../services/unary.ts';
import { asBuffer, PROXIED_HEADER, proxyMetadata, Upstream } from './upstream.ts';

/** What programs call. What operators call, such as `member remove`, must not reach etcd by surprise. */
const PROXIED_PATH = /^\/(etcdserverpb\.(KV|Watch|Lease|Auth)\/|v3lockpb\.|v3electionpb\.)|\/MemberList$/;
const AUTHENTICATE = services['etcdserverpb.Auth'].Authenticate.path;
const TOKEN_HEADERS = ['token', 'authorization'];
const PASSED_HEADERS = [...TOKEN_HEADERS, 'hasleader', 'client-api-version'];

const same = (bytes: Buffer): Buffer => bytes;

/** @param tlsOptions gives the member's certificate and authorities, for an etcd that has TLS */
export function withEtcdProxy(
  member: ServedMember,
  handlers: HandlerTable,
  config: ServerConfig,
  tlsOptions: () => SecureContextOptions,
): HandlerTable {
  const { move, auth } = member;
  const certified = new Upstream(member.env, 'with a certificate', () => createSecureContext(tlsOptions()));
  const anonymous = new Upstream(member.env, 'without a certificate', () => {
    const { cert: _cert, key: _key, ...rest } = tlsOptions();
    return createSecureContext(rest);
  });
  for (const upstream of [certified, anonymous]) {
    move.opened.add(() => upstream.close());
    void member.halted.then(() => upstream.close());
  }
  // A call does not tell of a certificate that has no name, or that came through the gateway.
  const areAllCertified =
    Boolean(config.tls.client?.trustedCaFile) &&
    [...config.listenClientUrls, ...config.listenClientHttpUrls].every(isSecure);

  function connect({ peerCommonName }: CallContext): Promise<Client | null> {
    const upstream = areAllCertified || peerCommonName !== '' ? certified : anonymous;
    return upstream.client(move.state.sourceUrls, move.state.source);
  }

  function isProxied({ path, metadata, peerCommonName }: CallContext, request: Uint8Array | null): boolean {
    if (!move.isFollowing || member.ended) return false;
    const { phase, sourceUrls } = move.state;
    if (phase === Phase.SEALED || sourceUrls.length === 0) return false;
    if (metadata.get(PROXIED_HEADER) !== undefined) return false;
    if (path === AUTHENTICATE) return !isLoginForMove(request!);
    // A caller's certificate cannot be passed on, so etcd would not know who it is.
    const hasToken = TOKEN_HEADERS.some((name) => metadata.get(name) !== undefined);
    return hasToken || !auth.isEnabled || peerCommonName === '';
  }

  function wrap(handler: Handler): Handler {
    if (handler.kind === 'stream')
      return {
        kind: 'stream',
        open: (call) => (isProxied(call, null) ? proxyStream(connect(call), call) : handler.open(call)),
      };
    return {
      kind: 'unary',
      handle(request, call) {
        if (isProxied(call, request)) void proxyUnary(connect(call), Buffer.from(request), call);
        else handler.handle(request, call);
      },
    };
  }

  return new Map(
    Array.from(handlers, ([path, handler]) => [path, PROXIED_PATH.test(path) ? wrap(handler) : handler]),
  );
}

async function proxyUnary(
  connecting: Promise<Client | null>,
  request: Buffer,
  call: UnaryCall,
): Promise<void> {
  const metadata = metadataOf(call);
  const client = await connecting;
  if (client === null) return refuse(call, 'MEMBER_JOINING');
  const proxied = client.makeUnaryRequest(call.path, same, same, request, metadata, (error, response) => {
    if (error === null) call.reply(response!);
    else call.fail(statusOf(error), error.details);
  });
  call.onCancel(() => proxied.cancel());
}

function proxyStream(connecting: Promise<Client | null>, call: StreamCall): StreamListener {
  const metadata = metadataOf(call);
  call.pause();
  const opening = connecting.then((client) => {
    if (client !== null)
      return connected(client.makeBidiStreamRequest(call.path, asBuffer, same, metadata), call);
    failStream(call, 'MEMBER_JOINING');
    return null;
  });
  return {
    onMessage: (message) => void opening.then((stream) => stream?.write(message) === false && call.pause()),
    onHalfClose: () => void opening.then((stream) => stream?.end()),
  };
}

/** Each side is read only as fast as the other takes it. */
function connected(stream: ClientDuplexStream<Uint8Array, Buffer>, call: StreamCall): typeof stream {
  stream.on('data', (message: Buffer) => {
    if (call.write(message)) return;
    stream.pause();
    call.onDrain(() => stream.resume());
  });
  stream.on('drain', () => call.resume());
  stream.on('error', (error: StatusObject & Error) => call.end(statusOf(error), error.details));
  stream.on('end', () => call.end());
  call.onCancel(() => stream.cancel());
  call.resume();
  return stream;
}

function metadataOf(call: CallContext): Metadata {
  const metadata = proxyMetadata();
  for (const name of PASSED_HEADERS) {
    const value = call.metadata.get(name);
    if (typeof value === 'string') metadata.set(name, value);
  }
  return metadata;
}

/**
 * The library reports a stream that broke as CANCELLED or INTERNAL, which a client would not recover from.
 * When etcd itself refuses a call, it sends a content type along with the status.
 */
export function statusOf({ code, metadata }: StatusObject): Status {
  const status = code as Status;
  const mayBeBroken = status === Status.CANCELLED || status === Status.INTERNAL;
  return mayBeBroken && metadata.get('content-type').length === 0 ? Status.UNAVAILABLE : status;
}
