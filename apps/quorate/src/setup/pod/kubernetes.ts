/** The few calls to the API server that `roll` makes, as the service account of its pod. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { urlOf } from '../folder.ts';
import { NotYet } from './pod-set.ts';

const TIMEOUT_MS = 30_000;
const NOT_FOUND = 404;

export interface StatefulSet {
  readonly metadata: { readonly generation: number };
  readonly spec: { readonly replicas: number };
  readonly status: { readonly observedGeneration?: number; readonly updateRevision?: string };
}

export interface KubernetesPod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

/** Each call throws `NotYet` if it fails, and gives null for an object that does not exist. */
export class Kubernetes {
  readonly #url: string;
  readonly #accountDirectory: string;

  constructor(host: string, port: number, accountDirectory: string) {
    this.#url = urlOf(host, port);
    this.#accountDirectory = accountDirectory;
  }

  statefulSet(name: string): Promise<StatefulSet | null> {
    return this.#call('GET', 'apis/apps/v1', `statefulsets/${name}`);
  }

  pod(name: string): Promise<KubernetesPod | null> {
    return this.#call('GET', 'api/v1', `pods/${name}`);
  }

  async delete({ metadata: { name, uid } }: KubernetesPod): Promise<void> {
    await this.#call('DELETE', 'api/v1', `pods/${name}`, { preconditions: { uid } });
  }

  /** Unlike a deletion, this respects the disruption budget, and so a node that is being drained. */
  async evict({ metadata: { name, uid } }: KubernetesPod): Promise<void> {
    const kind = { apiVersion: 'policy/v1', kind: 'Eviction' };
    const eviction = { ...kind, metadata: { name }, deleteOptions: { preconditions: { uid } } };
    await this.#call('POST', 'api/v1', `pods/${name}/eviction`, eviction);
  }

  async #call<T>(method: string, group: string, path: string, body?: object): Promise<T | null> {
    // The token is replaced every hour.
    const read = (name: string): string => readFileSync(join(this.#accountDirectory, name), 'utf8').trim();
    const text = body === undefined ? '' : JSON.stringify(body);
    const headers = {
      authorization: `Bearer ${read('token')}`,
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(text),
    };
    const url = `${this.#url}/${group}/namespaces/${read('namespace')}/${path}`;
    const sent = request(url, {
      method,
      headers,
      ca: read('ca.crt'),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    try {
      const [response] = await once(sent.on('error', () => {}).end(text), 'response');
      const answer = await json(response);
      if (response.statusCode === NOT_FOUND) return null;
      if (response.statusCode >= 300) throw new Error((answer as { message: string }).message);
      return answer as T;
    } catch (error) {
      throw new NotYet(`${method} ${path}: ${(error as Error).message}`);
    }
  }
}
