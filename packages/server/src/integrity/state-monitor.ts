/**
 * Detects diverging members at run time by comparing their rolling hashes (`state-hash.ts`).
 *
 *   leader     on each tick with new entries: "my hash at entry 70 is H; G is confirmed at entry 65"
 *   follower   stops if its hash at 65 is not G; otherwise answers with its hash at 70 once it is there
 *
 * A hash is confirmed when a quorum of voters agrees with the leader. Agreement at one index implies
 * agreement at all earlier ones, so the confirmed index is computed like a commit index.
 *
 *   a member differs from a confirmed hash       it is notified at once, and stops
 *   a quorum agrees on another hash              the leader stops
 *   all voters answered and no quorum agrees     CORRUPT is raised
 *   the same without those that stay absent      CORRUPT is raised after half a minute
 *
 * It always takes a quorum to stop a member. A restart does not help it, as the difference is found again.
 */

import { AlarmKind } from '../apply/alarms.ts';
import type { StateHash, StateHashAt } from '../apply/state-hash.ts';
import type { ActingHost } from '../consensus/host.ts';
import { REPLACE_MEMBER } from '../failures/remedy.ts';
import type { ConfHistory } from '../membership/conf-history.ts';
import type { CallDone } from '../transport/network.ts';
import { UNKNOWN_MEMBER } from './outliers.ts';

const METHOD = 'state-hash';
/** After a timeout, the member is queried again about a later entry. */
const CALL_TIMEOUT_MS = 5_000;
const CLAIM_BYTES = 24;
/** How long a difference waits for the voters that could decide it. */
const ABSENT_VOTER_MS = 30_000;

/** The data of this member differ from what a quorum of the cluster agrees on. */
export class StateDivergedError extends Error {
  override readonly name = 'StateDivergedError';
  readonly code = 'STATE_DIVERGED';
  constructor(index: number) {
    super(
      `the state of this member differs from that of the cluster at entry ${index}: ` +
        'keep its folder, which may be the only copy. Once you have seen that the other members hold your data, ' +
        REPLACE_MEMBER,
    );
  }
}

/** A leader's query about an entry that is not applied here yet. */
interface PendingQuery {
  readonly index: number;
  readonly answer: () => void;
}

export class StateMonitor {
  readonly #member: ActingHost;
  readonly #hash: StateHash;
  readonly #confs: ConfHistory;
  /** Incremented on each `reset`, to ignore responses from an earlier leadership. */
  #epoch = 0;
  /** By member: the highest index at which it agreed with this leader. */
  readonly #agreed = new Map<bigint, number>();
  /** By member: its latest hash that differed from this leader's, which may leave the history meanwhile. */
  readonly #differing = new Map<bigint, StateHashAt & { readonly ours: StateHashAt }>();
  /** The members whose difference is in the log. */
  readonly #reported = new Set<bigint>();
  readonly #inFlight = new Set<bigint>();
  /** The members whose latest query brought no hash that could be compared. */
  readonly #silent = new Set<bigint>();
  #lastQueriedIndex = 0;
  /** Since when a difference has waited for a quorum to decide it. */
  #undecidedSinceMs: number | null = null;
  /** At most one per querying member. */
  readonly #waiting = new Map<bigint, PendingQuery>();

  constructor(member: ActingHost, hash: StateHash, confs: ConfHistory) {
    this.#member = member;
    this.#hash = hash;
    this.#confs = confs;
    member.network.onCall(METHOD, (from, request, done) => this.#answer(from, request, done));
  }

  /** Call when this member gains or loses leadership. */
  reset(): void {
    this.#epoch++;
    this.#agreed.clear();
    this.#differing.clear();
    this.#reported.clear();
    this.#inFlight.clear();
    this.#silent.clear();
    this.#lastQueriedIndex = 0;
    this.#undecidedSinceMs = null;
  }

  /**
   * Whether a voter contradicts this leader, and no quorum has decided. Whoever took its snapshot now would
   * vote for it with a mere copy. A silent voter does not count: the quorum may need that snapshot instead.
   */
  get isDisputed(): boolean {
    const voters = this.#voters();
    if (voters === null) return false;
    // A new leader knows of a dispute by the alarm, until the voters have answered.
    const wasDisputed = this.#member
      .alarms()
      .some(({ alarm, memberId }) => alarm === AlarmKind.corrupt && memberId === UNKNOWN_MEMBER);
    return voters.some((id) => {
      if (id === this.#member.memberId || this.#silent.has(id)) return false;
      const theirs = this.#differing.get(id);
      if (theirs === undefined) return wasDisputed && !this.#agreed.has(id);
      return theirs.index > this.#confirmedIndex(voters);
    });
  }

  tick(): void {
    if (!this.#member.isLeader || this.#member.ended) return;
    const { memberId } = this.#member;
    const { index } = this.#hash.now;
    this.#forgetFormerMembers();
    if (this.#differing.size === 0) this.#undecidedSinceMs = null;
    if (index === this.#lastQueriedIndex && this.#differing.size === 0) return;
    // Answers can be compared only if they are about the same entry, so the fast members wait for the slow.
    if (this.#inFlight.size > 0 && this.#hasUndecided()) return;
    this.#lastQueriedIndex = index;
    this.#agreed.set(memberId, index);
    for (const { id } of this.#member.members()) if (id !== memberId) this.#query(id, this.#hash.now);
  }

  /** Answers the queries about entries up to `index`. */
  applied(index: number): void {
    for (const [from, waiting] of this.#waiting) {
      if (waiting.index > index) continue;
      this.#waiting.delete(from);
      waiting.answer();
    }
  }

  #forgetFormerMembers(): void {
    for (const id of this.#differing.keys()) {
      if (!this.#member.members().some((member) => member.id === id)) this.#differing.delete(id);
    }
  }

  /** Whether a member differs at an entry that no quorum has confirmed. */
  #hasUndecided(): boolean {
    const voters = this.#voters();
    return (
      voters !== null &&
      [...this.#differing.values()].some(({ index }) => index > this.#confirmedIndex(voters))
    );
  }

  #query(id: bigint, claim: StateHashAt): void {
    if (this.#inFlight.has(id)) return;
    const { network } = this.#member;
    const epoch = this.#epoch;
    this.#inFlight.add(id);
    network.call(id, METHOD, encodeClaims(claim, this.#confirmed()), CALL_TIMEOUT_MS, (error, response) => {
      if (epoch !== this.#epoch || this.#member.ended) return;
      this.#inFlight.delete(id);
      const theirs = error === null && response !== null ? decodeClaim(response, 0) : null;
      if (theirs === null || theirs.since !== claim.since || theirs.index !== claim.index) {
        this.#silent.add(id);
        return;
      }
      this.#silent.delete(id);
      if (theirs.hash === claim.hash) {
        this.#agreed.set(id, Math.max(this.#agreed.get(id) ?? 0, theirs.index));
        this.#differing.delete(id);
        if (this.#differing.size > 0) this.#evaluate();
      } else {
        this.#differing.set(id, { ...theirs, ours: claim });
        this.#evaluate();
      }
    });
  }

  /** The hash at the confirmed index; null if that has left the history, or there is no single quorum. */
  #confirmed(): StateHashAt | null {
    const voters = this.#voters();
    return voters === null || voters.length === 0 ? null : this.#hash.at(this.#confirmedIndex(voters));
  }

  /** The newest entry at which a quorum agrees with this leader. */
  #confirmedIndex(voters: readonly bigint[]): number {
    const agreed = voters.map((id) => this.#agreed.get(id) ?? 0).sort((a, b) => b - a);
    return agreed[Math.floor(voters.length / 2)]!;
  }

  #evaluate(): void {
    const voters = this.#voters();
    if (voters === null) return;
    const confirmedIndex = this.#confirmedIndex(voters);
    let undecided: StateHashAt | null = null;
    for (const [id, theirs] of this.#differing) {
      if (confirmedIndex >= theirs.index) {
        this.#notifyDiverged(id, theirs.ours);
        continue;
      }
      const alike = [...this.#differing].filter(
        ([other, { index, hash: same }]) =>
          voters.includes(other) && index === theirs.index && same === theirs.hash,
      );
      if (alike.length > voters.length / 2) {
        this.#member.abort(new StateDivergedError(theirs.index));
        return;
      }
      undecided = theirs;
    }
    if (undecided === null) {
      this.#undecidedSinceMs = null;
      return;
    }
    const { index } = undecided;
    const heard = (id: bigint) =>
      (this.#agreed.get(id) ?? 0) >= index || this.#differing.get(id)?.index === index;
    const nowMs = this.#member.env.monotonicMs();
    this.#undecidedSinceMs ??= nowMs;
    const hasWaited = nowMs - this.#undecidedSinceMs >= ABSENT_VOTER_MS;
    // A learner that differs alone can wait for ever.
    if (!voters.every(heard) && !(hasWaited && voters.some((id) => this.#differing.has(id)))) return;
    // Or it would be logged at each answer while a voter is absent.
    this.#undecidedSinceMs = nowMs;
    this.#member.log('error', 'members differ in their state and nobody can tell who is right', { index });
    this.#member.raiseCorruptAlarm(UNKNOWN_MEMBER);
  }

  /** Null during a joint configuration, when there is no single quorum. */
  #voters(): readonly bigint[] | null {
    const conf = this.#confs.current;
    return conf?.votersOutgoing.length === 0 ? conf.voters : null;
  }

  /** Sends the confirmed hash, which makes the member stop. If this is lost, the next query repeats it. */
  #notifyDiverged(id: bigint, ours: StateHashAt): void {
    if (!this.#reported.has(id)) {
      this.#reported.add(id);
      this.#member.env.log.log('error', 'the state of a member differs from that of the cluster', {
        member: id.toString(16),
        index: ours.index,
      });
    }
    this.#member.network.call(id, METHOD, encodeClaims(ours, ours), CALL_TIMEOUT_MS, () => {});
  }

  #answer(from: bigint, request: Uint8Array, done: CallDone): void {
    const claim = decodeClaim(request, 0);
    if (claim === null || this.#member.ended) {
      done(new Error('no claim about a state'), null);
      return;
    }
    const confirmed = decodeClaim(request, CLAIM_BYTES);
    if (confirmed !== null) this.#compare(confirmed);
    this.#waiting.get(from)?.answer();
    const answer = (): void => {
      const ours = this.#hash.at(claim.index);
      if (ours === null) done(new Error('the hash at that entry is not known here'), null);
      else done(null, encodeClaim(ours));
    };
    this.#waiting.delete(from);
    if (claim.index <= this.#hash.now.index) answer();
    else this.#waiting.set(from, { index: claim.index, answer });
  }

  #compare(confirmed: StateHashAt): void {
    const ours = this.#hash.at(confirmed.index);
    if (ours === null || ours.since !== confirmed.since || ours.hash === confirmed.hash) return;
    this.#member.abort(new StateDivergedError(confirmed.index));
  }
}

/** Index, since, hash: 8 bytes each, big endian. */
function encodeClaim({ index, since, hash }: StateHashAt): Buffer {
  const bytes = Buffer.alloc(CLAIM_BYTES);
  bytes.writeBigUInt64BE(BigInt(index), 0);
  bytes.writeBigUInt64BE(BigInt(since), 8);
  bytes.writeBigUInt64BE(hash, 16);
  return bytes;
}

/** The queried hash, followed by the confirmed hash if there is one. */
function encodeClaims(claim: StateHashAt, confirmed: StateHashAt | null): Buffer {
  return confirmed === null
    ? encodeClaim(claim)
    : Buffer.concat([encodeClaim(claim), encodeClaim(confirmed)]);
}

function decodeClaim(bytes: Uint8Array, at: number): StateHashAt | null {
  if (bytes.length < at + CLAIM_BYTES) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, CLAIM_BYTES);
  const [index, since] = [Number(view.getBigUint64(0)), Number(view.getBigUint64(8))];
  return { index, since, hash: view.getBigUint64(16) };
}
