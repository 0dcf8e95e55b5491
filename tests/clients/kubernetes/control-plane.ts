/**
 * Kubernetes' own programs, as its users run them: the API server, and what acts through it.
 *
 * They speak TLS among themselves with a certificate that the API server makes for itself when it starts.
 */
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { buildKubernetes } from '../programs/kubernetes/build.ts';
import { eventually, Program } from '../support/program.ts';

/** Built while the tests are loaded, since that may take longer than a test may. */
const binaries = await buildKubernetes();
export const hasKubernetes = binaries !== null;
if (!hasKubernetes) console.warn('SKIPPED: there is no Go here, so Kubernetes was not built');

const TOKEN = 'for-this-test';
/** The API server requires a non-local address to advertise. Nothing connects to this documentation one. */
const ADVERTISED = '192.0.2.1';
/** The API server allows 100 streams on a connection. Further ones wait, behind watches for ever. */
const CONNECTIONS = 4;
/** With Node's default of 64 kB per connection, watchers would block each other. */
const WINDOW_BYTES = 16 * 1024 * 1024;

/** The API server answers within 60 s even if its store does not. */
const CALL_TIMEOUT_MS = 90_000;

export interface KubernetesObject {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: Readonly<Record<string, unknown>>;
}

export interface Answer {
  readonly status: number;
  readonly json: unknown;
}

export class ControlPlane {
  readonly programs: Program[] = [];
  readonly #folder: string;
  readonly #url: string;
  readonly #sessions: (ClientHttp2Session | undefined)[] = Array(CONNECTIONS);
  readonly #openStreams: number[] = Array(CONNECTIONS).fill(0);

  private constructor(folder: string, port: number) {
    this.#folder = folder;
    this.#url = `https://127.0.0.1:${port}`;
  }

  /** The API server is ready when this resolves. @param members their URLs */
  static async start(folder: string, members: readonly string[]): Promise<ControlPlane> {
    const [port] = (await freePorts(1)) as [number];
    const plane = new ControlPlane(folder, port);
    mkdirSync(folder, { recursive: true });
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const key = plane.#write('accounts.key', privateKey.export({ type: 'pkcs8', format: 'pem' }) as string);
    plane.#run('kube-apiserver', [
      `--etcd-servers=${members.join(',')}`,
      `--secure-port=${port}`,
      '--bind-address=127.0.0.1',
      `--advertise-address=${ADVERTISED}`,
      '--endpoint-reconciler-type=none',
      `--cert-dir=${folder}`,
      '--service-cluster-ip-range=10.0.0.0/24',
      '--service-account-issuer=https://kubernetes.test',
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      `--token-auth-file=${plane.#write('tokens.csv', `${TOKEN},admin,1,system:masters\n`)}`,
      '--authorization-mode=RBAC',
    ]);
    await eventually(async () => {
      const { status, json } = await plane.call('GET', '/readyz');
      if (status !== 200) throw new Error(`the API server is not ready: ${status} ${json}`);
    });
    return plane;
  }

  get url(): string {
    return this.#url;
  }

  get certificateFile(): string {
    return join(this.#folder, 'apiserver.crt');
  }

  /** @returns a file with which a program acts as the administrator */
  kubeconfig(): string {
    return this.#write('kubeconfig', plainConfiguration(this.#url));
  }

  /** Starts a program that works through the API server: `kube-controller-manager`, `kube-scheduler`. */
  async startBeside(name: string, ...flags: string[]): Promise<void> {
    const [port] = (await freePorts(1)) as [number];
    this.#run(name, [
      `--kubeconfig=${this.kubeconfig()}`,
      `--secure-port=${port}`,
      '--bind-address=127.0.0.1',
      ...flags,
    ]);
  }

  /** @param path of the API @returns the answer; its body as text where it is no JSON */
  async call(method: string, path: string, body?: object): Promise<Answer> {
    const stream = this.#request(method, path, body);
    stream.setTimeout(CALL_TIMEOUT_MS, () => {
      const state = JSON.stringify({ streams: this.#openStreams, ...stream.session?.state });
      stream.destroy(new Error(`the connection to the API server is stuck: ${state}`));
    });
    let text = '';
    let status = 0;
    stream.on('response', (headers) => {
      status = Number(headers[':status']);
    });
    stream.setEncoding('utf8');
    for await (const part of stream) text += part;
    try {
      return { status, json: JSON.parse(text) };
    } catch {
      return { status, json: text };
    }
  }

  /** Yields the lines of a streamed response. @throws Error when the connection breaks */
  async *lines(path: string): AsyncGenerator<string> {
    const stream = this.#request('GET', path).setEncoding('utf8');
    let rest = '';
    for await (const part of stream) {
      const lines = (rest + part).split('\n');
      rest = lines.pop() as string;
      yield* lines;
    }
  }

  async stop(): Promise<void> {
    for (const session of this.#sessions) session?.destroy();
    await Promise.all(this.programs.map((program) => program.stop()));
  }

  #request(method: string, path: string, body?: object) {
    const turn = this.#openStreams.indexOf(Math.min(...this.#openStreams));
    let session = this.#sessions[turn];
    if (session === undefined || session.closed || session.destroyed) {
      session = connectHttp2(this.#url, {
        rejectUnauthorized: false,
        settings: { initialWindowSize: WINDOW_BYTES },
      });
      session.once('connect', (connected) => connected.setLocalWindowSize(WINDOW_BYTES));
      // A session error also surfaces on its streams.
      session.on('error', () => {});
      this.#sessions[turn] = session;
    }
    const stream = session.request({
      ':method': method,
      ':path': path,
      authorization: `Bearer ${TOKEN}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    });
    this.#openStreams[turn]!++;
    stream.once('close', () => this.#openStreams[turn]!--);
    stream.end(body === undefined ? undefined : JSON.stringify(body));
    return stream;
  }

  #run(name: string, args: readonly string[]): void {
    this.programs.push(new Program(join(binaries as string, name), args, { cwd: this.#folder }));
  }

  #write(name: string, text: string): string {
    const file = join(this.#folder, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  }
}

/** A `kubeconfig`, which is YAML, and JSON is YAML. */
function plainConfiguration(url: string): string {
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server: url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'admin', user: { token: TOKEN } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    'current-context': 'test',
  });
}
