/** What a step has decided so far, and the reads and records that all steps share. */
import type { QueueStepResult } from '@quorate/proto';
import {
  type ProcedureDecision,
  type ProcedureFound,
  type ProcedureRead,
  type ProcedureRecord,
  type Reading,
  textOf,
} from '../procedure.ts';
import { besides, POSITION, padded, TICKET } from './keys.ts';

/** `queue.proto` explains its fields. */
export type StepResult = { -readonly [Field in keyof QueueStepResult]: QueueStepResult[Field] };

/** The stored keys or the request do not allow the step. The message continues the queue's prefix. */
export class Refusal extends Error {}

/** A member's step should be short. A client's must fit into etcd's 128 operations, with the head. */
const MAX_WRITES = { member: 1_000, client: 124 };
/** The most bytes of values that a step copies, unless the first alone has more. */
const MAX_COPIED_BYTES = 256 * 1024;
/** Workers of earlier releases take this for the oldest item, and stop because it is none. */
const WARNING = 'items/!this queue needs a newer client';

/** The latest time that has sixteen digits and is a `Date`. */
export const MAX_TIME_MS = 8_640_000_000_000_000n;
/** What advancing a group by one item writes at most. */
export const GROUP_WRITES = 6;

/** Where and when a step runs. */
export interface StepContext {
  readonly runner: 'member' | 'client';
  /** The feature level whose rules apply. A client has the latest. */
  readonly level: 2 | 3;
  /** One that no other push has. A member gives that of the step itself, and a client only for a push. */
  readonly revision: number;
  /** The cluster's time, or null if there is only the caller's. */
  readonly timeMs: number | null;
}

/** What a step has done to a group. `groups.ts` draws the consequences at the end of the step. */
export interface GroupChange {
  /** The tickets that have ended. */
  readonly ended: string[];
  /** The positions of the new items, with the values of their keys in the backlog. */
  readonly arrived: [position: string, terms: string][];
  /** The reminders that it has deleted. */
  readonly reminders: ProcedureRecord[];
}

export class Plan {
  readonly unchanged: ProcedureDecision['unchanged'][number][] = [];
  readonly writes: ProcedureDecision['writes'][number][] = [];
  readonly result: StepResult = {
    ids: [],
    leases: [],
    jobs: [],
    isUnfinished: false,
    hasMoreChores: false,
    isBlocked: false,
    lease: 0n,
    known: [],
    isCancelled: false,
    sparedTo: '',
  };
  readonly groups: Map<string, GroupChange> = new Map();
  /** The head, if this step writes it. */
  head: Head | undefined;
  /** That of the lease which the writes with the lease 0 need. */
  grantTtlSec: number | undefined;
  /** Whether a full store refuses the step. All other writes are bounded by those that it would refuse. */
  isCharged = false;
  /** Whether the step need not look for items of the first layout. */
  isConverted = false;
  readonly runner: StepContext['runner'];
  readonly level: StepContext['level'];
  readonly revision: number;
  readonly nowMs: number;
  /** Whether `nowMs` is only what one client believes, so that others must not depend on it. */
  readonly doubtsTime: boolean;
  readonly #callerNowMs: bigint;
  readonly #knowsTickets: boolean;
  #copiedBytes = 0;

  constructor({ runner, level, revision, timeMs }: StepContext, callerNowMs = 0n, knowsTickets = true) {
    this.runner = runner;
    this.level = level;
    this.revision = revision;
    this.nowMs = timeMs ?? Number(callerNowMs);
    this.doubtsTime = runner === 'client' && timeMs === null;
    this.#callerNowMs = callerNowMs;
    this.#knowsTickets = level >= 3 && knowsTickets;
  }

  /** How many more keys it may write. */
  get room(): number {
    return MAX_WRITES[this.runner] - this.writes.length - GROUP_WRITES * this.groups.size;
  }

  /** A client's step is repeated if the key has changed since it was read as `record`. */
  expect(name: string, record: ProcedureRecord | undefined): void {
    this.unchanged.push([name, record?.modRevision ?? 0]);
  }

  put(name: string, value: Uint8Array | string = ''): void {
    this.writes.push([name, value]);
  }

  /** Only claims name a lease. */
  claim(position: string, lease: bigint): void {
    this.writes.push([`claims/${position}`, '', lease]);
    this.result.lease = lease;
  }

  changeOf(group: string): GroupChange {
    return this.groups.getOrInsertComputed(group, () => ({ ended: [], arrived: [], reminders: [] }));
  }

  /** Converts a time of the caller's clock. 0 stays 0. */
  timeOf(callerMs: bigint): bigint {
    if (callerMs === 0n) return 0n;
    const timeMs = callerMs + BigInt(this.nowMs) - this.#callerNowMs;
    return timeMs < 1n ? 1n : timeMs > MAX_TIME_MS ? MAX_TIME_MS : timeMs;
  }

  isPosition(text: string): boolean {
    return POSITION.test(text) || (this.#knowsTickets && TICKET.test(text));
  }

  /** The position in a key such as `jobs/POSITION`. */
  positionOf({ name }: ProcedureRecord): string {
    return this.#checked(name, name.slice(name.indexOf('/') + 1));
  }

  /** The parts of a key such as `due/TIME-POSITION`. */
  timedPositionOf({ name }: ProcedureRecord): { timeMs: bigint; position: string } {
    const [, time, position = ''] = /^\w+\/(\d{16})-(.*)$/.exec(name) ?? [];
    return { position: this.#checked(name, position), timeMs: BigInt(time!) };
  }

  delete(name: string): void {
    this.writes.push([name, null]);
  }

  /** @returns false if the step has no room to write this value again */
  mayCopy({ length }: Uint8Array): boolean {
    if (this.#copiedBytes > 0 && this.#copiedBytes + length > MAX_COPIED_BYTES) return false;
    this.#copiedBytes += length;
    return true;
  }

  /** Marks an item as ready, or as delayed if `dueMs` is not 0. */
  schedule(position: string, dueMs: bigint): void {
    if (dueMs === 0n) this.put(`ready/${position}`);
    else {
      this.put(`resting/${position}`, this.level < 3 ? '' : String(dueMs));
      this.put(`due/${padded(dueMs)}-${position}`);
    }
  }

  putNote(position: string, note: Partial<Note>): void {
    this.put(
      `notes/${position}`,
      JSON.stringify(this.level < 3 ? { ...note, traceparent: undefined } : note),
    );
  }

  /** If the cursor is a ticket, its second half comes last, where earlier releases do not look. */
  putHead(head: Head): void {
    const [turn, home] = head.cursor.split('~');
    this.head = head;
    this.expect('head', head.record);
    this.put('head', `${turn} ${head.offset}${home === undefined ? '' : ` ${home}`}`);
    if (head.record === undefined) this.put(WARNING);
  }

  parseHead({ records: [record] }: ProcedureFound): Head {
    const [turn = '', offset = '', home] = (textOf(record) ?? `${padded(0)} 0`).split(' ');
    if (!POSITION.test(turn) || !/^\d{1,16}$/.test(offset)) throw new Refusal('has a damaged key "head"');
    const isTicket = this.level >= 3 && home !== undefined && TICKET.test(`${turn}~${home}`);
    return { record, cursor: isTicket ? `${turn}~${home}` : turn, offset: Number(offset) };
  }

  #checked(name: string, position: string): string {
    if (this.isPosition(position)) return position;
    if (this.level >= 3 && TICKET.test(position))
      throw new Refusal('has jobs with a group or a priority, and needs a newer client');
    return refuseForeign(name);
  }
}

export interface Head {
  readonly record: ProcedureRecord | undefined;
  readonly cursor: string;
  readonly offset: number;
}

/** What is known of an item beyond its value. */
export interface Note {
  /** The id that its producer has given it, or empty. */
  readonly id: string;
  readonly attempts: number;
  /** Unlike `attempts`, this includes the deliveries that a stop has ended. */
  readonly deliveries: number;
  /** How many deliveries in a row were lost. */
  readonly crashes: number;
  /** Whether its latest delivery had a worker to itself. */
  readonly isAlone: boolean;
  /** The trace context of its push. */
  readonly traceparent?: string | undefined;
}

/** The fields of a record of JSON, or null. A damaged one must not keep any item from being delivered. */
export function fieldsOf(record: ProcedureRecord | undefined): Record<string, unknown> | null {
  try {
    return record === undefined ? null : { ...JSON.parse(textOf(record)!) };
  } catch {
    return null;
  }
}

export function count(field: unknown): number {
  return Number.isSafeInteger(field) ? Math.max(0, Number(field)) : 0;
}

/** @param deliveries those of an item without a note */
export function parseNote(record: ProcedureRecord | undefined, deliveries: number): Note {
  const stored = fieldsOf(record) ?? { attempts: deliveries, deliveries };
  return {
    id: typeof stored.id === 'string' ? stored.id : '',
    attempts: count(stored.attempts),
    deliveries: count(stored.deliveries),
    crashes: count(stored.crashes),
    isAlone: stored.isAlone === true,
    traceparent: typeof stored.traceparent === 'string' ? stored.traceparent : undefined,
  };
}

export function one(name: string, wants: 'keys' | 'values' = 'keys'): ProcedureRead {
  return { name, wants };
}

/** The keys of a folder from `from` on, up to and without `to`. Without a limit, they are only counted. */
export function span(folder: string, from = '', to: string | null = null, limit = 0): ProcedureRead {
  const end = to === null ? `${folder}0` : `${folder}/${to}`;
  return { name: `${folder}/${from}`, end, limit, wants: limit === 0 ? 'count' : 'keys' };
}

/** The first name that sorts after this one. */
export function after(name: string): string {
  return `${name}\0`;
}

/** Makes the same reads for each item, all at once. @returns for each item the record of each read */
export function* readEach<Item>(
  items: readonly Item[],
  readsOf: (item: Item) => ProcedureRead[],
): Reading<(ProcedureRecord | undefined)[][]> {
  if (items.length === 0) return [];
  const reads: ProcedureRead[] = [];
  for (const item of items) reads.push(...readsOf(item));
  const found = yield reads;
  const width = found.length / items.length;
  return items.map((_, at) => found.slice(at * width, (at + 1) * width).map(({ records }) => records[0]));
}

/** Runs several readings side by side, so that a client makes as few requests as for one. */
export function* together(readings: readonly Reading<void>[]): Reading<void> {
  let open = readings.map((reading) => ({ reading, step: reading.next() }));
  for (;;) {
    open = open.filter(({ step }) => !step.done);
    if (open.length === 0) return;
    const found = yield open.flatMap(({ step }) => step.value!);
    const left = [...found];
    for (const each of open) each.step = each.reading.next(left.splice(0, each.step.value!.length));
  }
}

/** After an import, two items can have one position. @returns this one, or the next that the folder lacks */
export function* freePosition(
  plan: Plan,
  folder: 'jobs' | 'values' | 'dead',
  wanted: string,
): Reading<string> {
  for (let position = wanted; POSITION.test(position); position = besides(position)) {
    const name = `${folder}/${position}`;
    const [found] = yield [one(name)];
    if (found!.count > 0 || plan.writes.some(([written]) => written === name)) continue;
    plan.expect(name, undefined);
    return position;
  }
  return refuseForeign(`${folder}/`);
}

function refuseForeign(name: string): never {
  throw new Refusal(`holds a key under ${name.slice(0, name.indexOf('/') + 1)} that is not a queue item`);
}
