/**
 * Keeps an initial member out of raft until all initial members are there and empty.
 *
 * A majority is not enough: two members that lost their disks look like the founders of a new cluster, while
 * the third has the only copy of the data. So an initial member begins as *forming*. It answers clients and
 * probes like any member without a leader, but neither votes nor campaigns, and keeps asking the others:
 *
 *     all are forming                                the cluster has formed; it records their tags
 *     one has formed, with this folder's tag         it was there, and has crashed or not heard: it goes on
 *     one has formed, with another tag for its id,   its data is lost or not mounted: it ends
 *       or has seen it start
 *     one has formed without it                      it has never run: it goes on
 *
 * A *tag* is the member's id and a random number, which tells this folder from an earlier one. The tags are
 * empty files beside the log, `founder-ID-RANDOM`, and so is the marker `forming`. Both are durable before
 * the log has an entry, so a log without the marker belongs to a cluster that has formed.
 */

import type { ActingHost } from '../consensus/host.ts';
import type { Markers } from '../data-folder/markers.ts';
import type { Env } from '../env.ts';
import { REPLACE_MEMBER } from '../failures/remedy.ts';
import { formatId } from '../membership/ids.ts';
import { hasStarted, type MemberInfo } from '../membership/members.ts';
import { BootstrapError } from './bootstrap.ts';

const METHOD = 'formation';
const FORMING = 'forming';
const TAG = /^founder-[0-9a-f]{1,16}-[0-9a-f]{16}$/;
const EMPTY = new Uint8Array(0);
const REMINDER_MS = 10_000;

interface Answer {
  /** `started` and `unstarted` say that the cluster has formed, and what it knows of the member that asks. */
  readonly state: 'forming' | 'started' | 'unstarted';
  /** While forming, only that of the member that answers. */
  readonly tags: readonly string[];
}

/**
 * Call it before a new log is created, since what that replaces may have been deleted without these files.
 */
export function forgetFormation(markers: Markers): void {
  markers.remove(FORMING, ...markers.matching(TAG));
}

/** Call it before the first entries are written. A start that is repeated keeps its tag. */
export function beginFormation(markers: Markers, self: bigint, env: Env): void {
  if (tagsOf(self, markers.matching(TAG)).length > 0) return;
  markers.add(FORMING);
  markers.add(`founder-${formatId(self)}-${Buffer.from(env.randomBytes(8)).toString('hex')}`);
}

export function isForming(markers: Markers): boolean {
  return markers.has(FORMING);
}

export class Formation {
  readonly #member: ActingHost;
  readonly #markers: Markers;
  readonly #initialPeers: readonly MemberInfo[];
  #tags: readonly string[];
  #isForming: boolean;
  #isStarted = false;
  #onFormed = (): void => {};
  /** The tags of the peers whose latest answer was `forming`. */
  readonly #present = new Map<bigint, readonly string[]>();
  readonly #inFlight = new Set<bigint>();
  /** Those that have sent raft messages. They may have replaced all other initial members. */
  readonly #callers = new Set<bigint>();
  #reminderMs: number;

  constructor(member: ActingHost, markers: Markers, initialPeers: readonly MemberInfo[]) {
    this.#member = member;
    this.#markers = markers;
    this.#initialPeers = initialPeers;
    this.#tags = markers.matching(TAG);
    this.#isForming = isForming(markers);
    this.#reminderMs = member.env.monotonicMs() + member.limits.electionTimeoutMs;
  }

  get isForming(): boolean {
    return this.#isForming;
  }

  /** Calls `done` at once if the cluster has formed. There is one such listener. */
  whenFormed(done: () => void): void {
    if (this.#isForming) this.#onFormed = done;
    else done();
  }

  /** Call it once the log has been replayed, since questions and answers depend on the member list. */
  start(): void {
    this.#isStarted = true;
    this.#member.network.onCall(METHOD, (from, _request, done) => {
      const answer = this.#answerTo(from);
      if (answer === null) done(new Error('that member is not known here'), null);
      else done(null, Buffer.from(JSON.stringify(answer)));
      // The asker is up, and is about to campaign if this was the last answer that it needed.
      if (!this.#present.has(from)) this.#ask(from);
    });
    this.tick();
  }

  /** Reports a raft message that was dropped because this member is forming. */
  heardFrom(peer: bigint): void {
    this.#callers.add(peer);
    this.#ask(peer);
  }

  /** Asks the others again. Call it on each tick, and when a peer has connected. */
  tick(): void {
    if (!this.#isForming) return;
    const others = this.#others();
    for (const id of [...others.map(({ id }) => id), ...this.#callers]) this.#ask(id);
    this.#callers.clear();
    const nowMs = this.#member.env.monotonicMs();
    if (nowMs < this.#reminderMs) return;
    this.#reminderMs = nowMs + REMINDER_MS;
    this.#member.log('warn', 'waiting for all initial members before forming a new cluster', {
      missing: others.filter(({ id }) => !this.#present.has(id)).flatMap(({ peerUrls }) => peerUrls),
      hint:
        'if this member has run before, check --data-dir and the mount; otherwise start the others, ' +
        'or set --initial-cluster-min-members',
    });
  }

  #others(): readonly MemberInfo[] {
    const listed = this.#initialPeers.length > 0 ? this.#initialPeers : this.#member.members();
    return listed.filter(({ id }) => id !== this.#member.memberId);
  }

  #answerTo(peer: bigint): Answer | null {
    const member = this.#member;
    if (this.#isForming) return { state: 'forming', tags: tagsOf(member.memberId, this.#tags) };
    const listed = member.members().find(({ id }) => id === peer);
    if (listed === undefined && tagsOf(peer, this.#tags).length === 0) return null;
    return { state: listed !== undefined && hasStarted(listed) ? 'started' : 'unstarted', tags: this.#tags };
  }

  #ask(peer: bigint): void {
    const member = this.#member;
    if (!this.#isForming || !this.#isStarted || member.ended || this.#inFlight.has(peer)) return;
    this.#inFlight.add(peer);
    member.network.call(peer, METHOD, EMPTY, 2 * member.limits.electionTimeoutMs, (_error, response) => {
      this.#inFlight.delete(peer);
      this.#present.delete(peer);
      const answer = response === null ? null : decodeAnswer(response);
      if (answer === null || !this.#isForming || member.ended) return;
      if (answer.state === 'forming') this.#count(peer, answer);
      else this.#follow(answer);
    });
  }

  #count(peer: bigint, { tags }: Answer): void {
    this.#present.set(peer, tags);
    const others = this.#others();
    const size = others.length + 1;
    const wanted = this.#member.config.initialClusterMinMembers || size;
    const needed = Math.max(Math.min(wanted, size), Math.floor(size / 2) + 1);
    const count = others.filter(({ id }) => this.#present.has(id)).length + 1;
    if (count >= needed) this.#form([...this.#present.values()].flat());
  }

  #follow({ state, tags }: Answer): void {
    const { memberId } = this.#member;
    const recorded = tagsOf(memberId, tags);
    const isSameFolder = recorded.length === 0 || recorded.some((tag) => this.#tags.includes(tag));
    if (state === 'unstarted' && isSameFolder) this.#form(tags);
    else this.#member.abort(lostDataError(memberId));
  }

  #form(tags: readonly string[]): void {
    try {
      for (const tag of tags) this.#markers.add(tag);
      this.#markers.remove(FORMING);
      this.#tags = this.#markers.matching(TAG);
    } catch (error) {
      this.#member.abort(error as Error);
      return;
    }
    this.#isForming = false;
    this.#member.log('info', 'the new cluster has formed');
    this.#onFormed();
  }
}

/** Under the same id, a member that has lost its data could vote twice or forget acknowledged entries. */
export function lostDataError(id: bigint): BootstrapError {
  return new BootstrapError(
    `member ${formatId(id)} has already been bootstrapped, but its folder holds no data: check --data-dir ` +
      `and the mount. If its data is gone, keep the other members' folders and ${REPLACE_MEMBER}; ` +
      'if that of a majority is gone, start the newest survivor with --force-new-cluster',
  );
}

function tagsOf(id: bigint, tags: readonly string[]): string[] {
  return tags.filter((tag) => tag.startsWith(`founder-${formatId(id)}-`));
}

/** Null if it is malformed. The tags become file names. */
function decodeAnswer(bytes: Uint8Array): Answer | null {
  try {
    const { state, tags } = JSON.parse(Buffer.from(bytes).toString('utf8'));
    const areTags = tags.every((tag: unknown) => typeof tag === 'string' && TAG.test(tag));
    return areTags && ['forming', 'started', 'unstarted'].includes(state) ? { state, tags } : null;
  } catch {
    return null;
  }
}
