/** The ways in which a program can use a queue or a counter. Each caller has a connection of its own. */
import { execFile } from 'node:child_process';
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect, toText } from '@quorate/client';
import { Counter, Queue } from '@quorate/client/recipes';

export interface Consumer {
  /**
   * Takes up to `limit` items, waiting for `waitSec` at most, and acknowledges them.
   * @returns their values
   */
  takeAndAck(limit: number, waitSec: number): Promise<string[]>;
  /** Makes a call that is waiting fail. */
  close(): void;
}

export interface Caller extends Consumer {
  add(): Promise<number>;
}

/** @param name that of the queue and of the counter */
export type Way = (endpoint: string, name: string) => Caller;

interface Batch {
  readonly deliveries: readonly { readonly value: string; readonly receipt: string }[];
}

const CTL = fileURLToPath(new URL('../../../packages/ctl/bin/quoratectl.mjs', import.meta.url));
const CALL_TIMEOUT_MS = 60_000;

function checkAcked(acked: readonly boolean[]): void {
  if (acked.includes(false)) throw new Error('a delivery has ended before its acknowledgement');
}

export const sdk: Way = (endpoint, name) => {
  const client = connect({ endpoints: endpoint, callTimeoutMs: CALL_TIMEOUT_MS });
  const [queue, counter] = [new Queue(client, name), new Counter(client, name)];
  return {
    async takeAndAck(limit, waitSec) {
      const deliveries = await queue.takeMany(limit, { waitMs: 1000 * waitSec });
      checkAcked(await queue.ackMany(deliveries.map(({ receipt }) => receipt)));
      return deliveries.map(({ value }) => toText(value));
    },
    add: () => counter.add(),
    close: () => client.close(),
  };
};

export const http: Way = (endpoint, name) => {
  const agent = new Agent({ keepAlive: true });
  const post = <Answer>(path: string, body: object): Promise<Answer> =>
    new Promise((resolve, reject) => {
      const sending = request(`http://${endpoint}${path}`, { method: 'POST', agent }, (response) => {
        if (response.statusCode === 200) resolve(json(response) as Promise<Answer>);
        else reject(new Error(`${path} was answered with ${response.statusCode}`));
      });
      sending.on('error', reject).end(JSON.stringify(body));
    });
  return {
    async takeAndAck(limit, waitSec) {
      const { deliveries } = await post<Batch>(`/queues/${name}/take?wait=${waitSec}`, { limit });
      const receipts = deliveries.map(({ receipt }) => receipt);
      checkAcked((await post<{ acked: boolean[] }>(`/queues/${name}/ack`, { receipts })).acked);
      return deliveries.map(({ value }) => value);
    },
    add: async () => (await post<{ value: number }>(`/counters/${name}`, {})).value,
    close: () => agent.destroy(),
  };
};

/** Each call is a process. */
export const ctl: Way = (endpoint, name) => {
  const closing = new AbortController();
  const run = async (...words: string[]): Promise<string> => {
    const line = [CTL, `--endpoints=${endpoint}`, '--command-timeout=60s', '-w', 'json', ...words];
    return (await promisify(execFile)(process.execPath, line, { signal: closing.signal })).stdout;
  };
  return {
    async takeAndAck(limit, waitSec) {
      const taken = await run('queue', 'take', name, `--limit=${limit}`, `--wait=${waitSec}s`);
      const { deliveries } = JSON.parse(taken) as Batch;
      await run('queue', 'ack', name, ...deliveries.map(({ receipt }) => receipt));
      return deliveries.map(({ value }) => value);
    },
    add: async () => (JSON.parse(await run('counter', 'add', name)) as { value: number }).value,
    close: () => closing.abort(),
  };
};
