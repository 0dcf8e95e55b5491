import { afterEach, beforeEach, expect } from 'vitest';
import { encodeLiteral } from '../../src/hpack/encoder.ts';
import { ErrorCode } from '../../src/http2/frame.ts';
import {
  createGrpcServer,
  type GrpcServer,
  type GrpcServerOptions,
  type Limits,
  type TransportEnv,
} from '../../src/index.ts';
import { type TestHandlers, testHandlers } from './handlers.ts';
import { call, grpcFields, preface, RawPeer } from './raw-peer.ts';

let nowMs = 0;
let timers: { atMs: number; callback: () => void }[] = [];
/** Time stands still unless a test moves it: buckets do not refill, however slow the machine. */
const env: TransportEnv = {
  monotonicMs: () => nowMs,
  setTimer(delayMs, callback) {
    const timer = { atMs: nowMs + delayMs, callback };
    timers.push(timer);
    return {
      cancel: () => {
        timers = timers.filter((each) => each !== timer);
      },
    };
  },
  afterPoll: (callback) => void setImmediate(callback),
};

export function advance(ms: number): void {
  const untilMs = nowMs + ms;
  for (;;) {
    const next = timers.filter((each) => each.atMs <= untilMs).sort((a, b) => a.atMs - b.atMs)[0];
    if (next === undefined) break;
    timers = timers.filter((each) => each !== next);
    nowMs = Math.max(nowMs, next.atMs);
    next.callback();
  }
  nowMs = untilMs;
}

/** Moves the clock without running timers. */
export function skip(ms: number): void {
  nowMs += ms;
}

export let handlers: TestHandlers;
export let server: GrpcServer;
export let good: RawPeer;
let goodStream = 1;
export const ends: string[] = [];
export const refusals = new Set<string>();

/** A tenth or less of the defaults, so that a flood takes no longer than it must. */
const tight: Partial<Limits> = {
  resets: { burst: 1_000, perSecond: 200 },
  serverResets: { burst: 10_000, perSecond: 2_000 },
  settingsFrames: { burst: 100, perSecond: 10 },
  idleFrames: { burst: 10_000, perSecond: 1_000, perSentFrame: 20 },
  maxUnreadControlBytes: 64 * 1024,
  prefaceTimeoutMs: 10_000,
  frameTimeoutMs: 20_000,
  messageTimeoutMs: 60_000,
  writeTimeoutMs: 30_000,
};

export function start(
  limits: Partial<Limits> = {},
  keepalive = {},
  more: Partial<GrpcServerOptions> = {},
): void {
  handlers = testHandlers();
  ends.length = 0;
  refusals.clear();
  server = createGrpcServer({
    handlers: handlers.table,
    env,
    limits: { ...tight, ...limits },
    keepalive,
    onConnectionEnd: ({ reason }) => ends.push(reason),
    onRefusal: ({ reason }) => refusals.add(reason),
    ...more,
  });
  good = new RawPeer(server);
  goodStream = 1;
  good.send(preface);
}

export async function goodIsServed(): Promise<void> {
  good.send(call(goodStream, '/test.Test/Echo', 'good'));
  expect((await good.answered(goodStream)).body.subarray(5).toString()).toBe('good');
  goodStream += 2;
}

beforeEach(() => {
  nowMs = 1_000_000;
  timers = [];
  start();
});
afterEach(async () => {
  good.end();
  const closing = server.close({ graceMs: 0 });
  advance(10);
  await closing;
});

/** Sends until the server hangs up or all is sent; gives the loop a turn now and then, as a network does. */
export async function flood(peer: RawPeer, count: number, next: (index: number) => Buffer): Promise<number> {
  let sent = 0;
  const BATCH = 500;
  while (sent < count && !peer.closed) {
    const parts: Buffer[] = [];
    for (let at = 0; at < BATCH && sent < count; at++) parts.push(next(sent++));
    peer.send(Buffer.concat(parts));
    await new Promise((resolve) => setImmediate(resolve));
    // Only the good client's own traffic shares the turn: it is served while the flood runs.
    if (sent % (20 * BATCH) === 0) await goodIsServed();
  }
  return sent;
}

export async function expectCalm(peer: RawPeer, reason: string): Promise<void> {
  await peer.untilClosed();
  expect(peer.goaway).toEqual({ code: ErrorCode.ENHANCE_YOUR_CALM, debug: reason });
  await goodIsServed();
  expect(server.stats()).toMatchObject({
    connections: 1,
    streams: 0,
    heldRequestBytes: 0,
    queuedResponseBytes: 0,
  });
}

export function attacker(): RawPeer {
  const peer = new RawPeer(server);
  peer.send(preface);
  return peer;
}

export const block = encodeLiteral(grpcFields('/test.Test/Hold'));
export const chatBlock = encodeLiteral(grpcFields('/test.Test/Chat'));
export const odd = (index: number) => 2 * index + 1;
