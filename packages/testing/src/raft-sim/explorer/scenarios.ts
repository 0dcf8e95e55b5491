/** Where the explorer starts, and what may happen from there. */
import { EMPTY_CONF, type Message, type RaftConfig } from '@quorate/raft';
import type { Rules } from '@quorate/raft/testing';
import type { Core } from './checkpoint.ts';
import { Host, type Output } from './host.ts';

export interface Scenario {
  /** How many voters and learners there are at first, numbered from 1. Default: three voters. */
  readonly members?: readonly [voters: number, learners: number];
  readonly options?: Partial<RaftConfig>;
  /** Steps `ACTION NODE`, `deliver FROM TO`, `settle NODES`, or `lose` for all messages in flight. */
  readonly start: string;
  /** Each `ACTION NODES` may be taken once, at whatever moment, by one of those nodes. One may be a read. */
  readonly actions: string;
}

/** Creates the nodes, and brings them to the start. */
export function prepare(core: Core, scenario: Scenario, rules: Partial<Rules>): Output & { hosts: Host[] } {
  const { members: [voters, learners] = [3, 0], options = {} } = scenario;
  const all = Array.from({ length: voters + learners }, (_, at) => BigInt(at + 1));
  const conf = { ...EMPTY_CONF, voters: all.slice(0, voters), learners: all.slice(voters) };
  const hosts = all.map((id) => new Host(id, { core, rules, conf, options }));
  let sent: Message[] = [];
  const facts: Output['facts'] = [];
  let serial = 100;
  const take = (id: bigint, input: Message | string) => {
    const output = hosts[Number(id) - 1]!.take(input, serial++);
    sent.push(...output.sent);
    facts.push(...output.facts);
  };
  const deliver = (senders: readonly bigint[], receivers: readonly bigint[]) => {
    const due = sent.filter(({ from, to }) => senders.includes(from) && receivers.includes(to));
    sent = sent.filter((message) => !due.includes(message));
    for (const message of due) take(message.to, message);
  };
  for (const [verb = '', ...names] of scenario.start.split(', ').map((step) => step.split(' '))) {
    const ids = names.map(BigInt);
    if (verb === 'lose') sent = [];
    else if (verb === 'deliver') deliver(ids.slice(0, 1), ids.slice(1));
    else if (verb !== 'settle') take(ids[0]!, verb);
    for (let round = 0; verb === 'settle' && round < 20; round++) {
      deliver(ids, ids);
      for (const id of ids) for (const input of ['sync', 'apply']) take(id, input);
    }
  }
  return { hosts, sent, facts };
}

/** A pre-vote changes nothing durable, but multiplies the states. Each append carries one proposal. */
const options = { preVote: false, maxMessageBytes: 1 };
const exchange = (asker: number, other: number) =>
  `sync ${asker}, deliver ${asker} ${other}, sync ${other}, deliver ${other} ${asker}`;

const STEADY = 'campaign 1, settle 1 2 3';
/** Node 2 has committed an entry, and is the only one to know. */
const EARLY = `${STEADY}, propose 1, sync 1, deliver 1 2, sync 2`;
/** Node 1 has entries 3 and 4 of term 2. Node 3 leads term 3, and alone has another entry 3. */
const DIVERGED = `${STEADY}, propose 1, propose 1, sync 1, sync 1, lose, campaign 3, ${exchange(3, 2)}, sync 3`;
/** Node 1 then wins term 4, as in the thesis's figure 3.7 (c). */
const RETURNED = `${DIVERGED}, lose, crash 1, campaign 1, campaign 1, sync 1, ${exchange(1, 2)}, sync 1`;
/** Node 3 lacks an entry that the leader has compacted. */
const BEHIND = `${STEADY}, propose 1, settle 1 2, compact 1, lose`;

export const SCENARIOS = {
  'a write and a read': { start: STEADY, actions: 'propose 2, read 1 2' },
  'a crash after an early commit': { start: `${EARLY}, lose`, actions: 'read 1 2 3, crash 2' },
  'an election after an early commit': {
    options,
    start: `${EARLY}, deliver 1 3, lose`,
    actions: 'campaign 2 3, read 1 2 3',
  },
  'an answer from before a restart': {
    start: `${STEADY}, read 2, deliver 2 1, crash 2`,
    actions: 'propose 1, read 2',
  },
  'a write during an election': { start: STEADY, actions: 'propose 1, campaign 2' },
  'rival candidates': { options, start: 'campaign 1, campaign 2', actions: 'crash 3' },
  'a deposed leader': {
    options,
    members: [3, 1],
    start: `${STEADY} 4, tick 1, deliver 1 3, campaign 2, settle 2 3`,
    actions: 'read 1 4',
  },
  'a repeated append': {
    start: `${STEADY}, propose 1, propose 1, sync 1, sync 1, settle 1 3`,
    actions: 'copy',
  },
  'divergent logs': { options, start: DIVERGED, actions: 'campaign 1 2' },
  'figure 3.7': { options, start: RETURNED, actions: 'crash 2' },
  'figure 3.7 with both followers': {
    options,
    start: `${RETURNED}, deliver 1 2 3, sync 3, deliver 3 1, deliver 2 1, lose, tick 1, deliver 1 2 3`,
    actions: '',
  },
  'a stale log in an election': {
    start: `${STEADY}, propose 1, sync 1, lose, crash 1, campaign 2, settle 2 3, lose`,
    actions: 'campaign 1 3',
  },
  'entries replaced during their sync': {
    options,
    start: `${STEADY}, propose 1, deliver 1 2, crash 1, lose, campaign 3, ${exchange(3, 1)}, sync 3`,
    actions: 'tick 3',
  },
  'a transfer': { start: `${STEADY}, propose 1, sync 1`, actions: 'transfer:2 1' },
  'a follower is removed': {
    start: `${STEADY}, remove:3 1, propose 1, sync 1, sync 1, deliver 1 2 3, sync 3, sync 3`,
    actions: 'read 1',
  },
  'a removed follower campaigns': { options, start: `${STEADY}, remove:3 1, sync 1`, actions: 'campaign 3' },
  'the leader is removed': { start: `${STEADY}, remove:1 1`, actions: 'read 1 2' },
  'two removals': {
    start: `${STEADY}, remove:3 1, remove:2 1, sync 1, ${exchange(1, 2)}, ${exchange(1, 2)}, lose`,
    actions: 'tick 1, propose 1',
  },
  'one removal after another': { start: `${STEADY}, remove:3 1, sync 1`, actions: 'remove:2 1' },
  'a third voter': { members: [2, 1], start: `${STEADY}, add:3 1`, actions: 'propose 1' },
  'a fourth voter': { members: [3, 1], start: `${STEADY} 4, add:4 1, settle 1 2`, actions: 'propose 1' },
  'a late snapshot': {
    start: `${BEHIND}, unreachable:3 1, propose 1, settle 1 2`,
    actions: 'compact 3, copy, propose 1',
  },
  'two snapshots': {
    start: `${BEHIND}, propose 1, sync 1, deliver 1 2, sync 2, propose 1, unreachable:3 1, sync 1, deliver 2 1, compact 1, settle 1 2, snapshot-failed:3 1`,
    actions: 'tick 1',
  },
} as const satisfies Record<string, Scenario>;
