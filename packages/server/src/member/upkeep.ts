/**
 * What a member does on its own, beside serving requests: it agrees on a version, registers keys, checks its
 * data, and ends a restore with a jump of the revision. Most of that is the leader's work.
 */

import { etcdApi } from '@quorate/proto';
import { revisionJump } from '../apply/revision-jump.ts';
import { KeyRegistrar } from '../cluster/member-keys.ts';
import { VersionMonitor } from '../cluster/version-monitor.ts';
import type { ActingHost } from '../consensus/host.ts';
import type { Done } from '../errors.ts';
import { CorruptionCheck } from '../integrity/corruption-check.ts';
import { Scrubber } from '../integrity/scrubber.ts';
import type { StateMonitor } from '../integrity/state-monitor.ts';
import { FEATURE_LEVEL, withLevel } from '../membership/features.ts';
import type { Members } from '../membership/members.ts';

export class Upkeep {
  readonly versions: VersionMonitor;
  readonly #member: ActingHost;
  readonly #keyRegistrar: KeyRegistrar;
  readonly #stateMonitor: StateMonitor;
  readonly #corruptionCheck: CorruptionCheck;
  readonly #scrubber: Scrubber;
  #isJumping = false;
  #isCounting = false;

  constructor(member: ActingHost, members: Members, stateMonitor: StateMonitor) {
    const { config, store, env } = member;
    const offered = withLevel(etcdApi.version, config.holdFeatureLevel ? 0 : FEATURE_LEVEL);
    this.#member = member;
    this.versions = new VersionMonitor(member, members, offered, config.versionCheckMs);
    this.#keyRegistrar = new KeyRegistrar(member, members);
    this.#stateMonitor = stateMonitor;
    this.#corruptionCheck = new CorruptionCheck(member);
    this.#scrubber = new Scrubber(store, env);
  }

  /** Compares the store with those of the peers, if that is configured. Raft must not start before `done`. */
  checkAtStart(done: Done): void {
    this.#corruptionCheck.initial(done);
  }

  tick(nowMs: number): void {
    this.versions.tick(nowMs);
    this.#keyRegistrar.tick();
    this.#stateMonitor.tick();
    this.#corruptionCheck.tick(nowMs);
    this.maybeJump();
    this.#scrubber.tick(nowMs);
    this.#maybeCountQuotas();
  }

  /** The leader has the keys of new quotas counted, by one entry at a time. */
  #maybeCountQuotas(): void {
    const member = this.#member;
    if (!member.quotas.isCounting || this.#isCounting || !member.isLeader || member.ended) return;
    this.#isCounting = true;
    member.proposeInternal({ kind: 'quota-count' }, Number.POSITIVE_INFINITY, (error) => {
      this.#isCounting = false;
      if (error === null) this.#maybeCountQuotas();
    });
  }

  /** A new cluster elects before its last member is there, and has no version until that one has answered. */
  onPeerConnected(): void {
    this.versions.reset();
    this.versions.tick(this.#member.env.monotonicMs());
  }

  /** Reports that this member has gained or lost the lead. */
  onRoleChange(): void {
    this.versions.reset();
    this.#stateMonitor.reset();
    this.#corruptionCheck.reset();
  }

  /** The first leader after a restore proposes the jump that closes the gap in the revisions. */
  maybeJump(): void {
    const member = this.#member;
    if (!member.isLeader || this.#isJumping || member.store.gaps.openAfter === null) return;
    this.#isJumping = true;
    member.proposeInternal(revisionJump(member.env.wallMs(), false), Number.POSITIVE_INFINITY, () => {
      this.#isJumping = false;
    });
  }
}
