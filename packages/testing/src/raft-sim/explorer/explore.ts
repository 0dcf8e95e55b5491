/**
 * Visits every state that a few real nodes can reach in a scenario, breadth first.
 *
 * A state is a local state for each node, the facts claimed so far, and a *pool* of the messages in flight
 * and the actions not yet taken. Each message on a link may be the next to arrive, and those before it are
 * then lost. The action `copy` puts a copy of one on a link of its own, so that it comes twice or out of
 * order.
 *
 * The real code runs once for each local state and input, and the result is remembered. A state is skipped
 * if one is known that differs only by more in its pool, since that one can do all that it can.
 */
import { describeMessage, type Message, MessageType } from '@quorate/raft';
import { type LogEnd, type Rules, SOUND_RULES } from '@quorate/raft/testing';
import { Violation } from '../invariants.ts';
import { type Checkpoint, type Core, checkpoint } from './checkpoint.ts';
import type { Host, Output } from './host.ts';
import { prepare, type Scenario } from './scenarios.ts';

/** A message or an action, for the nodes at the positions `takers`. Only a message has a `link` above 0. */
type Item = { text: string; input: Message | string; takers: number[]; link: number };
type Step = Omit<Output, 'sent'> & { to: Local; sent: Item[] };
type Local = Checkpoint & ReturnType<Host['view']> & { id: number; steps: Map<Item, Step> };
/** `committed` is the last entry that some node has committed. */
type Facts = { values: ReadonlyMap<string, string>; committed: LogEnd };
/** The pool is in order of link, and then of sending. */
type State = { locals: Local[]; pool: Item[]; facts: Facts; origin: Move | null; isCovered: boolean };
type Move = [from: State, item: Item, taker: number];

/** As in the server's transport, entries, snapshots and the rest may overtake each other. */
const { append, appendResponse, propose, snapshot } = MessageType;
const CHANNELS: Record<number, number> = { [append]: 1, [appendResponse]: 1, [propose]: 1, [snapshot]: 2 };

/** @returns a `violation` with the steps that lead to it, or else whether the search `isComplete` */
export function explore(core: Core, scenario: Scenario, maxStates: number, rules: Partial<Rules> = {}) {
  const { hosts, ...start } = prepare(core, scenario, rules);
  const items = new Map<string, Item>();
  const locals = new Map<string, Local>();
  const factSets = new Map<string, Facts>();
  const visited = new Map<number, State[]>();

  function itemOf(input: Message): Item {
    const text = `${describeMessage(input)} (${input.logTerm} ${input.rejectHint} ${input.context})`;
    const link = Number(input.from * 100n + input.to * 10n) + (CHANNELS[input.type] ?? 0);
    return remember(items, text, () => ({ text, input, link, takers: [Number(input.to) - 1] }));
  }

  function localOf(host: Host): Local {
    const saved = checkpoint(host);
    const create = () => ({ ...saved, ...host.view(), id: locals.size, steps: new Map() });
    return remember(locals, saved.fingerprint, create);
  }

  /** Checks for one leader in a term, log matching, and one committed entry at an index. */
  function learn(known: Facts, facts: Output['facts']): Facts {
    if (facts.every(([key, value]) => known.values.get(key) === value)) return known;
    const values = new Map(known.values);
    let { committed } = known;
    for (const [key, value] of facts) {
      if (remember(values, key, () => value) !== value)
        throw new Violation(key, `${values.get(key)}, now ${value}`);
      const index = Number(key.split('committed ')[1]);
      if (index > committed.index) committed = { index, term: Number(value) };
    }
    return remember(factSets, [...values].sort().join(), () => ({ values, committed }));
  }

  function make(move: Move): void {
    const [state, item, taker] = move;
    const from = state.locals[taker]!;
    const step = remember(from.steps, item, () => {
      from.restore();
      const output = hosts[taker]!.take(item.input, actions.indexOf(item));
      return { ...output, to: localOf(hosts[taker]!), sent: output.sent.map(itemOf) };
    });
    let facts = learn(state.facts, step.facts);
    if (item.input === 'read') facts = learn(facts, [['read', `${state.facts.committed.index}`]]);
    // A path ends with its read. What else could follow is explored on the paths without it.
    if (step.readIndex !== undefined) checkRead(step.readIndex, Number(facts.values.get('read')));
    else if (step.to !== from || step.sent.length > 0) {
      const at = state.pool.indexOf(item);
      const first = item.link === 0 ? at : state.pool.findIndex(({ link }) => link === item.link);
      const pool = step.sent.reduce(insert, state.pool.toSpliced(first, at < 0 ? 0 : at + 1 - first));
      visit({ locals: state.locals.with(taker, step.to), pool, facts, origin: move, isCovered: false });
    }
  }

  function visit(state: State): void {
    const key = state.locals.reduce((hash, { id }) => (Math.imul(hash, 0x9e3779b1) + id) >> 1, 0);
    const similar = visited.get(key) ?? [];
    if (similar.some((other) => covers(other, state))) return;
    lookAhead(state);
    for (const other of similar) other.isCovered = covers(state, other);
    visited.set(key, [...similar.filter(({ isCovered }) => !isCovered), state]);
    queue.push(state);
  }

  const always = ['sync', 'apply'].map((text) => ({ text, input: text, takers: [...hosts.keys()], link: 0 }));
  const actions = scenario.actions.split(', ').map((action): Item => {
    const [text = '', ...ids] = action.split(' ');
    return { text, input: text, takers: ids.map((id) => Number(id) - 1), link: 0 };
  });
  const pool = start.sent.map(itemOf).reduce(insert, [...actions]);
  const facts = learn({ values: new Map(), committed: { index: 1, term: 1 } }, start.facts);
  const queue: State[] = [{ locals: hosts.map(localOf), pool, facts, origin: null, isCovered: false }];
  let states = 0;
  for (const state of queue) {
    if (state.isCovered) continue;
    if (states++ >= maxStates) return { states, isComplete: false, violation: null };
    const copy = state.pool.findIndex(({ text }) => text === 'copy');
    for (const item of [...always, ...state.pool]) {
      for (const taker of item.takers) {
        try {
          make([state, item, taker]);
        } catch (error) {
          return { states, isComplete: false, violation: `${error}${describePath([state, item, taker])}` };
        }
      }
      if (copy < 0 || item.link === 0) continue;
      const twin = remember(items, `copy of ${item.text}`, () => ({ ...item, link: 1 }));
      visit({ ...state, pool: insert(state.pool.toSpliced(copy, 1), twin), isCovered: false });
    }
  }
  return { states, isComplete: true, violation: null };
}

function remember<K, V>(known: Map<K, V>, key: K, create: () => V): V {
  return known.get(key) ?? known.set(key, create()).get(key)!;
}

function insert(pool: Item[], item: Item): Item[] {
  return pool.toSpliced(pool.findLastIndex(({ link }) => link <= item.link) + 1, 0, item);
}

function covers(large: State, small: State): boolean {
  if (large.facts !== small.facts || large.pool.length < small.pool.length) return false;
  let found = 0;
  for (const item of large.pool) if (item === small.pool[found]) found++;
  return found === small.pool.length && large.locals.every((local, at) => local === small.locals[at]);
}

function checkRead(index: number, committed: number): void {
  if (index < committed) throw new Violation('read index', `${index}, but ${committed} was committed before`);
}

/** Fails where a few more steps would: a read that a peer passes on, or a power loss and an election. */
function lookAhead({ locals, facts: { committed } }: State): void {
  const localOf = (id: bigint) => locals[Number(id) - 1]!;
  for (const [at, { disk, term, peers }] of locals.entries()) {
    for (const { id, match, readIndex } of peers) {
      if (localOf(id).term !== term) continue;
      if (readIndex !== null) checkRead(readIndex, committed.index);
      if (match > localOf(id).disk.end.index) throw new Violation('acknowledgement', `${id} lacks ${match}`);
    }
    if (committed.index < disk.base || disk.terms[committed.index - disk.base] === committed.term) continue;
    const grants = (id: bigint) => SOUND_RULES.isUpToDate(disk.end, localOf(id).disk.end);
    if (disk.conf.voters.includes(BigInt(at + 1)) && SOUND_RULES.elected(disk.conf, grants) === 'won')
      throw new Violation('leader completeness', `${at + 1} could win without entry ${committed.index}`);
  }
}

function describePath([{ origin }, item, taker]: Move): string {
  return `${origin ? describePath(origin) : ''}\n  ${taker + 1}: ${item.text}`;
}
