/**
 * Streams over HTTP, beside the real etcd's: watches and kept leases by POST and by WebSocket, line by line.
 *
 * Each case is a conversation: what is sent, and after each part how many lines the answer has by then.
 */
import { once } from 'node:events';
import { request } from 'node:http';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { exchange } from './http-exchange.ts';

const installed = findEtcd() !== null;
if (!installed)
  console.warn('SKIPPED: there is no Go to build etcd with, so no HTTP stream was compared with its');

const b64 = (text: string): string => Buffer.from(text).toString('base64');
const watch = (fields: object): string => JSON.stringify({ create_request: fields });
const a = b64('a');

/** Sent on the stream, or done beside it. */
type Part = string | { readonly path: string; readonly body: object };
const put = (key: string): Part => ({ path: '/v3/kv/put', body: { key: b64(key), value: b64('x') } });
const remove = (key: string): Part => ({ path: '/v3/kv/deleterange', body: { key: b64(key) } });

interface Conversation {
  readonly path: string;
  readonly parts: readonly (readonly [part: Part, lines: number])[];
}

const WATCH = '/v3/watch';
const CONVERSATIONS: Readonly<Record<string, Conversation>> = {
  'a watch sees puts and deletions': {
    path: WATCH,
    parts: [
      [watch({ key: a, prev_kv: true }), 1],
      [put('a'), 2],
      [remove('a'), 3],
      [put('a'), 4],
    ],
  },
  'two watches on one stream, one of which is cancelled': {
    path: WATCH,
    parts: [
      [watch({ key: a, watch_id: 7 }) + watch({ key: b64('b') }), 2],
      [put('a'), 3],
      [put('b'), 4],
      ['{"cancel_request":{"watch_id":7}}', 5],
      [put('a'), 5],
      [put('b'), 6],
    ],
  },
  'an object in two parts, and an earlier name of the path': {
    path: '/v3beta/watch',
    parts: [
      ['{"create_request":', 0],
      [`{"key":"${a}"}}`, 1],
    ],
  },
  'watches that are refused': {
    path: WATCH,
    parts: [
      [watch({ key: b64('b'), range_end: a }), 1],
      [watch({ key: a, watch_id: 7 }), 2],
      [watch({ key: a, watch_id: 7 }), 3],
    ],
  },
  'a watch from a revision that was compacted': {
    path: WATCH,
    parts: [
      [{ path: '/v3/kv/compaction', body: { revision: 3 } }, 0],
      [watch({ key: a, start_revision: 2 }), 2],
    ],
  },
  'a request that says nothing is passed over': {
    path: WATCH,
    parts: [
      ['{}{"cancel_request":{"watch_id":9}}', 0],
      [watch({ key: a }), 1],
    ],
  },
  'leases, known and unknown': {
    path: '/v3/lease/keepalive',
    parts: [
      [{ path: '/v3/lease/grant', body: { ID: 5, TTL: 100 } }, 0],
      ['{"ID":5}', 1],
      ['{"ID":6}{"ID":"5"}', 3],
    ],
  },
};

/** The response lines so far, without server-specific fields. */
class Lines {
  readonly #lines: string[] = [];
  #wake: () => void = () => {};

  add(line: string): void {
    this.#lines.push(
      line.replaceAll(/"(cluster_id|member_id|raft_term)":"\d+",?/g, '').replaceAll(',}', '}'),
    );
    this.#wake();
  }

  async until(count: number): Promise<void> {
    while (this.#lines.length < count) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  get all(): readonly string[] {
    return this.#lines;
  }
}

async function talk(
  endpoint: string,
  { parts }: Conversation,
  lines: Lines,
  send: (text: string) => void,
): Promise<void> {
  for (const [part, count] of parts) {
    if (typeof part === 'string') send(part);
    else await exchange(endpoint, part as { path: string; body: Record<string, unknown> });
    await lines.until(count);
  }
}

async function byPost(endpoint: string, conversation: Conversation): Promise<readonly string[]> {
  const [host, port] = endpoint.split(':');
  const lines = new Lines();
  const outgoing = request({ host, port, method: 'POST', path: conversation.path, agent: false });
  // The test aborts the request at the end.
  outgoing.on('error', () => {});
  outgoing.on('response', (response) => {
    lines.add(`${response.statusCode} ${response.headers['content-type']}`);
    let rest = '';
    response.on('error', () => {});
    response.on('data', (bytes: Buffer) => {
      const texts = (rest + bytes.toString()).split('\n');
      rest = texts.pop()!;
      for (const text of texts) lines.add(text);
    });
  });
  // The head of the answer is the first line; it comes with the first of the body.
  const parts = conversation.parts.map(([part, count]) => [part, count === 0 ? 0 : count + 1] as const);
  await talk(endpoint, { ...conversation, parts }, lines, (text) => outgoing.write(text));
  outgoing.destroy();
  return lines.all;
}

async function byWebSocket(endpoint: string, conversation: Conversation): Promise<readonly string[]> {
  const lines = new Lines();
  const socket = new WebSocket(`ws://${endpoint}${conversation.path}`, ['Bearer', 'no-token']);
  socket.addEventListener('message', ({ data }) => lines.add(String(data)));
  await once(socket, 'open');
  lines.add(`protocol ${socket.protocol}`);
  const parts = conversation.parts.map(([part, count]) => [part, count + 1] as const);
  await talk(endpoint, { ...conversation, parts }, lines, (text) => socket.send(text));
  socket.close();
  return lines.all;
}

describe.skipIf(!installed)('streams over HTTP: same conversations as with etcd', () => {
  let servers: readonly ServerProcess[] = [];
  beforeAll(async () => {
    servers = await Promise.all([startQuorate(), startEtcd()]);
  }, 60_000);
  afterAll(() => Promise.all(servers.map((server) => server.stop())));

  describe.each([
    ['POST', byPost],
    ['WebSocket', byWebSocket],
  ] as const)('%s', (_, open) => {
    it.each(Object.entries(CONVERSATIONS))('%s', async (_name, conversation) => {
      const [ours, theirs] = await Promise.all(servers.map(({ endpoint }) => open(endpoint, conversation)));
      expect(ours?.map(withoutCompactionReason)).toEqual(theirs);
    });
  });
});

/** docs/compatibility.md, 'Why a compacted watch ends'. */
function withoutCompactionReason(line: string): string {
  return line.replace(/(,"compact_revision":"\d+"),"cancel_reason":"[^"]*"/, '$1');
}
