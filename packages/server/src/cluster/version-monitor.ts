/**
 * Maintains the cluster version and the feature level, which are the lowest among the members (sem-197).
 *
 * The leader polls every member. Until all have answered once, the cluster version is 3.0.0. After that it
 * only rises, except during a downgrade, which ends once every member runs the target version (sem-196).
 */

import type { Operation } from '../apply/operations.ts';
import type { ActingHost } from '../consensus/host.ts';
import {
  clusterVersionOf,
  compareVersions,
  LOWEST_CLUSTER_VERSION,
  parseVersion,
  type Version,
} from '../membership/cluster-version.ts';
import { splitLevel, withLevel } from '../membership/features.ts';
import type { Members } from '../membership/members.ts';

const METHOD = 'version';
const EMPTY = new Uint8Array(0);
const INTERVAL_MS = 5_000;
/** Used until the version has settled, so that a new cluster gets its version quickly. */
const EAGER_INTERVAL_MS = 500;
const CALL_TIMEOUT_MS = 2_000;

type LocalMember = Pick<
  ActingHost,
  'env' | 'network' | 'memberId' | 'isLeader' | 'ended' | 'proposeInternal'
>;

interface Range {
  readonly lowest: Version;
  readonly highest: Version;
  readonly lowestLevel: number;
}

export class VersionMonitor {
  readonly #member: LocalMember;
  readonly #members: Members;
  readonly #own: Version;
  readonly #ownLevel: number;
  #nextMs = 0;
  #fetching = false;
  #proposing = false;
  readonly #intervalMs: number;

  /** @param serverVersion with the feature level that this member offers (`withLevel`) */
  constructor(member: LocalMember, members: Members, serverVersion: string, intervalMs = INTERVAL_MS) {
    this.#intervalMs = intervalMs > 0 ? intervalMs : INTERVAL_MS;
    this.#member = member;
    this.#members = members;
    const own = parseVersion(serverVersion);
    if (own === null) throw new Error('the release of this server has no such form');
    this.#own = own;
    this.#ownLevel = splitLevel(serverVersion).level;
    member.network.onCall(METHOD, (_from, _request, done) => done(null, Buffer.from(serverVersion, 'utf8')));
  }

  /** Call when this member gains or loses leadership, or connects to another. */
  reset(): void {
    this.#nextMs = 0;
  }

  tick(nowMs: number): void {
    if (
      !this.#member.isLeader ||
      this.#fetching ||
      this.#proposing ||
      this.#member.ended ||
      nowMs < this.#nextMs
    )
      return;
    this.#fetching = true;
    this.#fetchVersions((answers) => {
      this.#fetching = false;
      if (!this.#member.isLeader || this.#member.ended) return;
      const change = this.#decide(answers);
      const settled = change === null && answers !== null;
      this.#nextMs = this.#member.env.monotonicMs() + (settled ? this.#intervalMs : EAGER_INTERVAL_MS);
      if (change !== null) this.#propose(change);
    });
  }

  /** @param done gets the lowest and highest version, or null if a member did not answer */
  #fetchVersions(done: (answers: Range | null) => void): void {
    const { memberId, network } = this.#member;
    const others = this.#members.list().filter(({ id }) => id !== memberId);
    const versions: Version[] = [this.#own];
    let lowestLevel = this.#ownLevel;
    let waiting = others.length;
    const end = (): void => {
      versions.sort(compareVersions);
      const complete = versions.length === others.length + 1;
      done(complete ? { lowest: versions[0]!, highest: versions.at(-1)!, lowestLevel } : null);
    };
    if (waiting === 0) end();
    for (const { id } of others) {
      network.call(id, METHOD, EMPTY, CALL_TIMEOUT_MS, (_error, response) => {
        const answer = Buffer.from(response ?? EMPTY).toString();
        const release = parseVersion(answer);
        if (release !== null) versions.push(release);
        lowestLevel = Math.min(lowestLevel, splitLevel(answer).level);
        if (--waiting === 0) end();
      });
    }
  }

  #decide(answers: Range | null): Operation | null {
    const { clusterVersion, downgradeTarget, featureLevel } = this.#members;
    const level = Math.max(featureLevel, answers?.lowestLevel ?? 0);
    const change = (version: string): Operation | null =>
      version === clusterVersion && level === featureLevel
        ? null
        : { kind: 'cluster-version', version: withLevel(version, level) };
    if (answers === null) return change(clusterVersion ?? LOWEST_CLUSTER_VERSION);
    const { lowest, highest } = answers;
    if (clusterVersion === null) return change(clusterVersionOf(lowest));
    const target = downgradeTarget === null ? null : parseVersion(downgradeTarget);
    if (target !== null) {
      const arrived = compareVersions(lowest, target) === 0 && compareVersions(highest, target) === 0;
      if (arrived) return { kind: 'downgrade', target: null };
      return change(clusterVersionOf(target));
    }
    const current = parseVersion(clusterVersion);
    const rises = current === null || compareVersions(current, lowest) < 0;
    return change(rises ? clusterVersionOf(lowest) : clusterVersion);
  }

  #propose(operation: Operation): void {
    this.#proposing = true;
    this.#member.proposeInternal(operation, Number.POSITIVE_INFINITY, (error) => {
      this.#proposing = false;
      if (error === null) this.#nextMs = 0;
    });
  }
}
