/** Requests to a v2 API, and the programs that these tests compare. */
import { once } from 'node:events';
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { run } from '@quorate/ctl';
import { findProgram, spawnBound } from '@quorate/testing';

export const SCALE = Number(process.env.QUORATE_TEST_SCALE ?? 1);
export const FLAGS = [
  '--enable-v2',
  '--unsafe-no-fsync',
  '--bcrypt-cost=4',
  '--heartbeat-interval=20',
  '--election-timeout=200',
];

export const hasOldEtcd = findProgram('etcd') !== null && findProgram('etcdctl') !== null;
if (!hasOldEtcd) console.warn('SKIPPED: comparisons of the v2 API: etcd and etcdctl 3.4 are not on the PATH');

export interface V2Node {
  key: string;
  value?: string;
  dir?: boolean;
  expiration?: string;
  nodes?: V2Node[];
  modifiedIndex: number;
  createdIndex: number;
}

export interface V2Event {
  action: string;
  node: V2Node;
  prevNode?: V2Node;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly index: number;
  readonly json: V2Event & { errorCode?: number; cause?: string };
}

export interface Extras {
  /** `name:password` */
  readonly auth?: string | undefined;
  readonly headers?: Record<string, string>;
  readonly signal?: AbortSignal;
  /** Opens a connection for this request alone. */
  readonly agent?: false;
}

type Target = { readonly endpoint: string };

/**
 * Resolves when the headers are there, which for a wait means that it is registered.
 * @param line `PUT keys/a?dir=true value=1`: method, path below /v2/, and a form or JSON
 */
export function open({ endpoint }: Target, line: string, extras: Extras = {}): Promise<IncomingMessage> {
  const [, method, path, body = ''] = /^(\S+) (\S*) ?(.*)$/s.exec(line)!;
  const type = body.startsWith('{') ? 'application/json' : 'application/x-www-form-urlencoded';
  const headers = { 'content-type': type, 'content-length': Buffer.byteLength(body), ...extras.headers };
  return new Promise((resolve, reject) => {
    request(`http://${endpoint}`, { ...extras, method, path: `/v2/${path}`, headers }, resolve)
      .on('error', reject)
      .end(body);
  });
}

export async function finish(response: IncomingMessage): Promise<Answer> {
  const { statusCode: status = 0, headers } = response;
  const body = await text(response);
  return {
    status,
    headers,
    body,
    index: Number(headers['x-etcd-index']),
    json: body.startsWith('{') ? JSON.parse(body) : {},
  };
}

export async function ask(target: Target, line: string, extras?: Extras): Promise<Answer> {
  return finish(await open(target, line, extras));
}

/** The events of a wait. A truncated line is ignored. */
export async function* eventsOf(response: IncomingMessage): AsyncGenerator<V2Event, void> {
  let rest = '';
  for await (const chunk of response.setEncoding('utf8')) {
    const lines = `${rest}${chunk}`.split('\n');
    rest = lines.pop()!;
    for (const line of lines) yield JSON.parse(line);
  }
}

const COMMAND_TIMEOUT_MS = 60_000;

export interface Output {
  code: number;
  stdout: string;
  stderr: string;
}

/** Our command line, in this process. It is interrupted once its output includes `until`. */
export async function ctl(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
  stdin = '',
  until?: string,
): Promise<Output> {
  const output = { code: 0, stdout: '', stderr: '' };
  const interrupt = new AbortController();
  const timer = setTimeout(() => interrupt.abort(), COMMAND_TIMEOUT_MS);
  output.code = await run(args, {
    stdin: Readable.from([Buffer.from(stdin)]),
    env: { PATH: process.env.PATH, ...env },
    interrupt: interrupt.signal,
    stdout(bytes) {
      output.stdout += Buffer.from(bytes).toString();
      if (until !== undefined && output.stdout.includes(until)) interrupt.abort();
    },
    stderr(line) {
      output.stderr += line;
    },
  });
  clearTimeout(timer);
  return output;
}

/** The same with etcdctl 3.4. */
export const etcdctl: typeof ctl = async (args, env = {}, stdin = '', until) => {
  const child = spawnBound('etcdctl', args, {
    env: { PATH: process.env.PATH, ...env },
    timeout: COMMAND_TIMEOUT_MS,
  });
  let stdout = '';
  child.stdout.on('data', (bytes: Buffer) => {
    stdout += bytes;
    if (until !== undefined && stdout.includes(until)) child.kill('SIGINT');
  });
  child.stdin.on('error', () => {}).end(stdin);
  const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
  return { code, stdout, stderr };
};
