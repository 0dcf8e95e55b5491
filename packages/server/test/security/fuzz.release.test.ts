/**
 * Mutation fuzzing of what a caller can reach without logging in, on a whole server with authentication on:
 * TLS, HTTP/1, HTTP/2, WebSockets, JSON, the request of every gRPC method, and the greeting between members.
 *
 * The inputs are the lines of `corpus.txt`, as they are and mutated. Payloads are mutated before they are
 * framed, so that the damage reaches the inner parsers. Nothing may throw, log an error, reveal the stored
 * value or change any state. `QUORATE_SEED` replays a run; an input that finds a bug of ours joins the
 * corpus.
 */
import { readFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { connect } from '@quorate/client';
import { GrpcClient } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import { Random } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { portOf } from '../support/http-server.ts';
import { dial, HTTP, HTTPS, isServed, mutualTls, own, serve } from '../tls/support.ts';

const seed = process.env.QUORATE_SEED ?? '1';
const BATCHES = Math.ceil(100 * Number(process.env.QUORATE_TEST_SCALE ?? 1));
const BATCH_SIZE = 64;
/**
 * Turns of the event loop before an input is given up: a mutated one may rightly leave the server waiting for
 * more. Node accepts one connection a turn, so with fewer turns than inputs a busy server never sees them.
 */
const PATIENCE_TURNS = 2 * BATCH_SIZE;
const VALUE = 'the stored value, for root';

interface Input {
  readonly kind: string;
  /** A path, or for `raw` a listener. */
  readonly target: string;
  /** One character for each byte. */
  readonly payload: string;
}

const corpus: Input[] = readFileSync(new URL('./corpus.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => /^\w/.test(line))
  .map((line) => {
    const [kind, target, ...words] = line.split(' ') as [string, string, ...string[]];
    return {
      kind,
      target,
      payload: words.join(' ').replace(/%(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16))),
    };
  });
const PATHS = Object.values(services).flatMap((service) =>
  Object.values<{ path: string }>(service).map(({ path }) => path),
);
const TOKENS = [
  '\0',
  '\x7f',
  '\x80',
  '\xff'.repeat(9),
  '-1',
  '9'.repeat(20),
  '\r\n',
  '%',
  '"',
  '\\',
  '{',
  '[',
  'null',
];

function mutate({ kind, target, payload }: Input, random: Random): Input {
  let bytes = payload;
  for (let edits = 1 + random.int(3); edits > 0; edits--) {
    const at = random.int(bytes.length + 1);
    const span = 1 + random.int(12);
    const other = random.pick(corpus).payload;
    const [removed, inserted] = random.pick<[number, string]>([
      [1, String.fromCharCode(bytes.charCodeAt(at) ^ (1 << random.int(8)))],
      [1, String.fromCharCode(random.int(256))],
      [span, ''],
      [random.int(2), random.pick(TOKENS)],
      [0, bytes.slice(at, at + span).repeat(1 + random.int(200))],
      [span, other.slice(random.int(other.length + 1))],
    ]);
    bytes = bytes.slice(0, at) + inserted + bytes.slice(at + removed);
  }
  return {
    kind,
    target: kind === 'grpc' && random.chance(0.5) ? random.pick(PATHS) : target,
    payload: bytes,
  };
}

function framed({ kind, target, payload }: Input): string {
  const head = `${target} HTTP/1.1\r\nHost: localhost\r\n`;
  if (kind === 'json') return `POST ${head}Content-Length: ${payload.length}\r\n\r\n${payload}`;
  if (kind !== 'websocket') return payload;
  const upgrade = `Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${btoa('0123456789abcdef')}`;
  // One text frame with a 16-bit length and a mask of zeros.
  const length = String.fromCharCode(payload.length >> 8, payload.length & 0xff);
  return `GET ${head}${upgrade}\r\n\r\n\x81\xfe${length}\0\0\0\0${payload}`;
}

/** @returns what the server answered, on a connection of its own */
function send(input: Input, listeners: Readonly<Record<string, string>>): Promise<string> {
  const { kind, target, payload } = input;
  const listener = kind === 'raw' ? target : kind === 'peer' ? 'peer' : 'client';
  const socket = connectTcp(portOf(listeners[listener]!), '127.0.0.1').on('error', () => {});
  let answer = '';
  const keep = (bytes: Uint8Array | string): void => {
    answer += Buffer.from(bytes).toString('latin1');
  };
  if (kind === 'grpc' || kind === 'peer') {
    const greeting = [...payload.matchAll(/([a-z-]+)=([!-~]*)/g)].map(
      ([, name, value]) => [`quorate-${name}`, value!] as const,
    );
    const client = new GrpcClient(socket, {
      scheme: 'http',
      authority: 'localhost',
      maxMessageBytes: 2 ** 22,
    });
    client.call(
      target,
      greeting,
      { onMessage: keep, onEnd: (_, text) => keep(text) },
      Buffer.from(payload, 'latin1'),
    );
  } else {
    socket.on('data', keep).write(framed(input), 'latin1');
  }
  // Client and server share an event loop, so the server gets its turns however slow the machine is.
  socket.once('connect', async () => {
    for (let turn = 0; turn < PATIENCE_TURNS; turn++) await new Promise((resolve) => setTimeout(resolve, 1));
    socket.resetAndDestroy();
  });
  return new Promise((resolve) => socket.on('close', () => resolve(answer)));
}

test(`case-66 case-67 case-70 ${BATCHES * BATCH_SIZE} inputs before a login (QUORATE_SEED=${seed})`, async () => {
  const { server, address, peerAddresses, lines } = await serve({
    ...mutualTls(),
    'listen-client-urls': `${HTTP},${HTTPS}`,
    'listen-peer-urls': HTTP,
    'bcrypt-cost': '4',
  });
  const listeners = {
    client: address,
    tls: server.addresses[1]!,
    metrics: server.metricsAddresses[0]!,
    peer: peerAddresses[0]!,
  };
  const root = connect({ endpoints: address, auth: { username: 'root', password: 'not in the corpus' } });
  onTestFinished(() => root.close());
  // The corpus names this lease and this key.
  await fetch(`http://${address}/v3/lease/grant`, { method: 'POST', body: '{"ID":7,"TTL":1000000}' });
  await root.kv.put('key', VALUE, { lease: 7n });
  await root.auth.addUser('root', 'not in the corpus');
  await root.auth.grantRole('root', 'root');
  await root.auth.enable();
  const state = async () => ({
    auth: await root.auth.status(),
    first: (await root.kv.range('key', { revision: 1 })).count,
    value: (await root.kv.get('key'))?.text,
    members: (await root.cluster.memberList()).members.length,
    health: await (await fetch(`http://${listeners.metrics}/health`)).text(),
  });
  const before = await state();

  const random = new Random(seed);
  // Evidence that inputs get past the outer layers.
  const unseen = new Set([
    'user name is empty',
    'authentication failed',
    'cluster ID mismatch',
    '101 Switching',
    '400 Bad',
    '\x16\x03\x03',
  ]);
  for (let batch = 0; batch <= BATCHES; batch++) {
    const inputs =
      batch === 0 ? corpus : Array.from({ length: BATCH_SIZE }, () => mutate(random.pick(corpus), random));
    const answers = await Promise.all(inputs.map((input) => send(input, listeners)));
    expect(
      inputs.filter((_, index) => [VALUE, btoa(VALUE)].some((text) => answers[index]!.includes(text))),
    ).toEqual([]);
    expect(
      lines.splice(0).filter(({ level }) => ['error', 'panic', 'fatal'].includes(level)),
      `batch ${batch}`,
    ).toEqual([]);
    for (const text of unseen) if (answers.some((answer) => answer.includes(text))) unseen.delete(text);
  }
  expect([...unseen]).toEqual([]);
  expect(await state()).toEqual(before);
  expect(await isServed(dial(listeners.tls, own))).toBe(true);
});
