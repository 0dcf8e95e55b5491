/**
 * `@quorate/raft/testing`: the storage contract and mutants. This API is not stable.
 *
 * `createMutant(config, { mayVote: () => true })` creates a node with one rule of `rules.ts` broken.
 * `MUTANTS` lists classic mistakes, each of which a good test suite should detect.
 */

import type { RaftConfig } from './config.ts';
import { ConfChangeError } from './errors.ts';
import { majorityReached } from './quorum/majority.ts';
import { RawNode } from './raw-node.ts';
import type { Ready } from './ready.ts';
import { type Rules as CoreRules, SOUND_RULES } from './rules.ts';
import { EntryType, NONE } from './types.ts';

export { checkConf, EMPTY_CONF } from './confchange/conf.ts';
export { type LogEnd, SOUND_RULES } from './rules.ts';
export { STORAGE_CONTRACT, type StorageContractCase, type StorageUnderTest } from './storage-contract.ts';

/** The core's rules, plus a mistake that is made around the core instead of inside it. */
export interface Rules extends CoreRules {
  /** Applies configuration changes when they are appended, instead of after they are committed. */
  readonly configuresAtAppend?: boolean;
}

/** A node with some rules replaced. */
export function createMutant(config: RaftConfig, broken: Partial<Rules>): RawNode {
  const rules = { ...SOUND_RULES, ...broken };
  return broken.configuresAtAppend ? new ConfiguresAtAppend(config, rules) : new RawNode(config, rules);
}

class ConfiguresAtAppend extends RawNode {
  override ready(): Ready {
    const ready = super.ready();
    for (const entry of ready.entries) {
      try {
        if (entry.type === EntryType.confChange) this.applyConfChange(entry);
      } catch (error) {
        // A correct node rejects an invalid change too.
        if (!(error instanceof ConfChangeError)) throw error;
      }
    }
    return ready;
  }
}

/** A classic mistake, and what it may lead to. */
export interface Mutant {
  readonly name: string;
  /** The invariant that breaks. */
  readonly breaks: string;
  readonly rules: Partial<Rules>;
}

/** Deliberately broken nodes, for testing a test harness. */
export const MUTANTS: readonly Mutant[] = [
  {
    name: 'commits an old term by counting',
    breaks: 'a committed entry is overwritten (thesis figure 3.7)',
    rules: { commitsByCounting: () => true },
  },
  {
    name: 'votes twice in a term',
    breaks: 'two leaders in one term',
    rules: { mayVote: () => true },
  },
  {
    name: 'forgets to persist the vote',
    breaks: 'two leaders in one term, after a restart',
    rules: { voteToPersist: () => NONE },
  },
  {
    name: 'skips the log check in votes',
    breaks: 'leader completeness',
    rules: { isUpToDate: () => true },
  },
  {
    name: 'leader ignores a higher term',
    breaks: 'a deposed leader goes on leading: no progress after a partition heals',
    rules: { yieldsTo: (messageTerm, currentTerm, leading) => !leading && messageTerm > currentTerm },
  },
  {
    name: 'accepts appends without the matching check',
    breaks: 'log matching',
    rules: { logMatches: (ownTerm) => ownTerm >= 0 },
  },
  {
    name: 'a late append undoes newer entries',
    breaks: 'acknowledged and committed entries vanish',
    rules: { replacesMatchingEntries: () => true, mayTruncate: () => true },
  },
  {
    name: 'an old snapshot takes the log back',
    breaks: 'the commit index falls',
    rules: { mayRestore: () => true },
  },
  {
    name: 'follower commits beyond what it shares with the leader',
    breaks: 'state-machine safety',
    rules: { followerCommit: (leaderCommit) => leaderCommit },
  },
  {
    name: 'follower commits early what is not on its disk',
    breaks: 'committed entries are not durable on a quorum',
    rules: { earlyCommit: (announced) => announced },
  },
  {
    name: 'reads ignore what followers have committed early',
    breaks: 'stale reads from the current leader',
    rules: { commitBound: (committed) => committed },
  },
  {
    name: 'ignores the outgoing majority when committing',
    breaks: 'leader completeness during a joint change',
    rules: { reached: (conf, reached) => majorityReached(conf.voters, reached) },
  },
  {
    name: 'ignores the outgoing majority when electing',
    breaks: 'two leaders during a joint change',
    rules: { elected: (conf, vote) => SOUND_RULES.elected({ ...conf, votersOutgoing: [] }, vote) },
  },
  {
    name: 'acknowledges before persisting',
    breaks: 'committed entries are not durable on a quorum',
    rules: { answersBeforePersisting: () => true },
  },
  {
    name: 'leader counts its own log before it is durable',
    breaks: 'committed entries are not durable on a quorum',
    rules: { ownMatch: (_persisted, lastIndex) => lastIndex },
  },
  {
    name: 'serves reads without a quorum round',
    breaks: 'stale reads from a deposed leader',
    rules: { readNeedsQuorum: () => false },
  },
  {
    name: 'reuses a read round',
    breaks: 'stale reads: an old answer confirms a new read',
    rules: { nextReadRound: () => 1 },
  },
  {
    name: 'serves reads before committing in its term',
    breaks: 'stale reads from a new leader',
    rules: { readNeedsTermCommit: () => false },
  },
  {
    name: 'forgets the silence it owes to a leader',
    breaks: 'stale reads by lease',
    rules: { leaseBlocksVote: () => false },
  },
  {
    name: 'holds a lease through a transfer',
    breaks: 'stale reads by lease',
    rules: { transferEndsLease: () => false },
  },
  {
    name: 'applies a configuration at append',
    breaks: 'configurations differ where logs agree',
    rules: { configuresAtAppend: true },
  },
  {
    name: 'a change from before a snapshot changes its configuration',
    breaks: 'configurations differ where logs agree',
    rules: { reconfigures: () => true },
  },
  {
    name: 'several configuration changes at once',
    breaks: 'quorums that do not overlap',
    rules: { mayProposeConfChange: () => true },
  },
];
