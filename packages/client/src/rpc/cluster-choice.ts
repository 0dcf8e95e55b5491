/**
 * Keeps a client with one cluster, although its endpoints may lead to several.
 *
 * Each of several endpoints is asked for its cluster before it gets a call, and the first call chooses. The
 * client follows another cluster only when no member of its own is left, as after a restore or a live move,
 * and it does not go back to an address that it has left.
 */
import { ClientError } from '../base/errors.ts';
import type { Channel } from './transport.ts';

/** What is known about the cluster behind an endpoint. A cluster id of 0 stands for none. */
export interface Identified {
  readonly name: string;
  readonly channel: Channel;
  /** Whether the user named it. Otherwise a member has advertised it, and it may lead anywhere from here. */
  readonly isGiven: boolean;
  /** That of its last answer. */
  clusterId: bigint;
  /** The one that it had before. */
  formerClusterId: bigint;
  /** Whether that answer came on the present connection. */
  isIdentified: boolean;
  /**
   * What came of asking for its cluster on the present connection. Only a member that serves keys answers:
   * one that is cut off refuses, and so does the copy of a live move.
   */
  inquiry: 'open' | 'answered' | 'refused';
}

/** A copy that waits for the cutover of a live move answers some calls of the other services. */
const CHOOSING_SERVICES = /^\/(etcdserverpb\.(KV|Watch|Lease)|v3lockpb|v3electionpb|quoratepb\.Recipes)\b/;

export class ClusterChoice {
  /** The cluster whose members have been discovered. It counts until one is chosen. */
  listedId = 0n;
  #chosenId = 0n;
  readonly #leftIds = new Set<bigint>();
  readonly #endpoints: () => readonly Identified[];

  constructor(endpoints: () => readonly Identified[]) {
    this.#endpoints = endpoints;
  }

  /** Whether it has to be asked for its cluster before it gets a call. */
  isSuspect({ isIdentified, isGiven, clusterId, inquiry }: Identified): boolean {
    if (isIdentified) return false;
    if (!isGiven || !this.#isOwn(clusterId)) return true;
    const all = this.#endpoints();
    if (all.length === 1) return false;
    // Without a quorum nobody answers, and calls such as that for the status must still get through.
    const hasAnswered = (other: Identified): boolean =>
      other.inquiry === 'answered' && this.#isOwn(other.clusterId);
    return inquiry !== 'refused' || all.some(hasAnswered);
  }

  /** Call it before an admitted endpoint gets a call, so that the next call cannot go to another cluster. */
  use({ inquiry, clusterId }: Identified): void {
    if (inquiry === 'answered' && clusterId !== 0n) this.#choose(clusterId);
  }

  /** Whether a connected endpoint may get calls. */
  admits(endpoint: Identified): boolean {
    if (this.isSuspect(endpoint)) return false;
    if (this.#chosenId === 0n) return endpoint.isGiven || endpoint.clusterId === this.listedId;
    if (this.#isOwn(endpoint.clusterId)) return true;
    return (
      this.#mayFollow(endpoint) && this.#ownEndpoints().every(({ channel }) => channel.state === 'failed')
    );
  }

  identify(endpoint: Identified, clusterId: bigint): void {
    endpoint.isIdentified = true;
    if (clusterId === endpoint.clusterId) return;
    endpoint.formerClusterId = endpoint.clusterId;
    endpoint.clusterId = clusterId;
  }

  /**
   * Notes who has answered the method at `path`.
   * @returns false if the answer must not be used
   */
  accepts(endpoint: Identified, clusterId: bigint, path: string): boolean {
    if (clusterId === 0n) return true;
    this.identify(endpoint, clusterId);
    if (clusterId === this.#chosenId) return true;
    if (this.#chosenId !== 0n && !this.#mayFollow(endpoint)) return false;
    if (CHOOSING_SERVICES.test(path)) this.#choose(clusterId);
    return true;
  }

  /** Why an endpoint is not used. */
  describe({ clusterId }: Identified): string {
    const own = this.#chosenId || this.listedId;
    return `it belongs to cluster ${clusterId.toString(16)}, and this client uses ${own.toString(16)}`;
  }

  /** The error for an answer that `accepts` has refused. A read or a stream then tries another endpoint. */
  mismatch(endpoint: Identified): ClientError {
    const text = `the call reached ${endpoint.name}, but ${this.describe(endpoint)}`;
    return new ClientError('CLUSTER_ID_MISMATCH', text, { status: 'UNAVAILABLE', retry: 'if-idempotent' });
  }

  #choose(clusterId: bigint): void {
    if (clusterId === this.#chosenId) return;
    this.#leftIds.add(this.#chosenId);
    this.#chosenId = clusterId;
  }

  #isOwn(clusterId: bigint): boolean {
    return clusterId === this.#chosenId || clusterId === 0n || this.#chosenId === 0n;
  }

  #ownEndpoints(): Identified[] {
    return this.#endpoints().filter(({ clusterId }) => clusterId === this.#chosenId);
  }

  /** Whether the cluster behind `endpoint` can be the successor of the chosen one. */
  #mayFollow({ isGiven, clusterId, formerClusterId }: Identified): boolean {
    if (this.#ownEndpoints().some(({ isIdentified }) => isIdentified)) return false;
    const hasReplacedOwn = formerClusterId === this.#chosenId;
    return hasReplacedOwn || (isGiven && !this.#leftIds.has(clusterId));
  }
}
