/**
 * Asks the members of a cluster whether they run, and whether their logs are newer than a given one. The
 * questions are pre-votes (thesis §9.6), which change nothing at the node that answers.
 */
import { type Message, MessageType, makeMessage, type NodeId } from '@quorate/raft';
import { ELECTION_TICKS } from './clock.ts';
import { Membership, type Peer } from './membership.ts';
import type { ClusterSettings } from './options.ts';
import { Peers } from './peers.ts';

/** Members answer a node that they do not know at the address that it gives, which may be a new one. */
const INQUIRER = 2n ** 64n - 1n;
/** Any node that has a leader stops ignoring pre-votes in this time, unless that leader has a quorum. */
const INQUIRY_TICKS = 3 * ELECTION_TICKS;
/** A pre-vote this many terms ahead is newer than any member's term, and so is judged by its log alone. */
const TERM_LEAD = 2 ** 24;

export interface Answers {
  /** The members that run and have a log. */
  readonly running: ReadonlySet<NodeId>;
  /** Those of them that have a newer log or follow a leader. */
  readonly ahead: readonly NodeId[];
}

/** @param address where the members reach the transport of `settings` */
export async function inquire(
  settings: ClusterSettings,
  address: string,
  members: readonly Peer[],
  last: { readonly index: number; readonly term: number },
): Promise<Answers> {
  const { transport, env, tickMs } = settings;
  const [refused, granted] = [new Set<NodeId>(), new Set<NodeId>()];
  const records = [...members, { id: INQUIRER, address }].map((peer) => ({
    ...peer,
    role: 'voter' as const,
  }));
  const membership = new Membership(records);
  let hearsItself = false;
  const ignore = (): void => {};
  const peers = new Peers(
    { ...settings, id: INQUIRER },
    {
      membership: () => membership,
      onMessage({ type, from, reject }: Message): void {
        if (from === INQUIRER) hearsItself = true;
        else if (type === MessageType.preVoteResponse) (reject ? refused : granted).add(from);
      },
      onSnapshot: () => Promise.reject(new Error('the node is being recovered')),
      onReport: ignore,
      onUnreachable: ignore,
      onRemoved: ignore,
      warn: ignore,
    },
  );
  // Every node with a log refuses the first. It grants the second unless it is ahead.
  const questions = [{ term: 1 }, { term: last.term + TERM_LEAD, index: last.index, logTerm: last.term }];
  try {
    await transport.listen(peers);
    await new Promise<void>((resolve) => {
      let ticks = 0;
      const stop = env.repeat(tickMs, () => {
        for (const { id: to } of records) {
          for (const question of questions) {
            peers.send(makeMessage({ type: MessageType.preVote, from: INQUIRER, to, ...question }));
          }
        }
        if (++ticks < INQUIRY_TICKS) return;
        stop();
        resolve();
      });
    });
  } finally {
    await transport.close();
  }
  // Silence proves nothing if answers cannot arrive.
  if (!hearsItself)
    throw new Error(`${address} does not lead to this process: check \`address\`, \`listen\` and \`tls\``);
  return { running: refused, ahead: [...refused.difference(granted)] };
}
