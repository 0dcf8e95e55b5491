/**
 * In each tick, every member tells the others how it is doing. Reports travel beside raft's messages, as
 * JSON. They decide what is proposed and what `status` says, but never what an entry does.
 */
import type { NodeId } from '@quorate/raft';
import { type Clock, ELECTION_TICKS } from './clock.ts';

export interface Digest {
  /** The entry of the log at which it was taken. */
  readonly index: number;
  readonly hash: string;
}

export interface Report {
  /** The version that the node's machine declares. */
  readonly version: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** Whether it leads or follows a leader, and has room for more entries. */
  readonly takesEntries: boolean;
  /** Whether its machine has a state of which no digest was taken since it was loaded. */
  readonly needsCheck: boolean;
  /** Its last digests, oldest first. */
  readonly digests: readonly Digest[];
}

export class Reports {
  readonly #clock: Clock;
  readonly #heard = new Map<NodeId, { readonly report: Report; freshUntil: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(id: NodeId, report: Report): void {
    this.#heard.set(id, { report, freshUntil: this.#clock.now + ELECTION_TICKS });
  }

  onUnreachable(id: NodeId): void {
    const heard = this.#heard.get(id);
    if (heard !== undefined) heard.freshUntil = 0;
  }

  lastOf(id: NodeId): Report | undefined {
    return this.#heard.get(id)?.report;
  }

  /** The report of a node that seems to be running and reachable. */
  freshOf(id: NodeId): Report | undefined {
    const heard = this.#heard.get(id);
    return heard !== undefined && this.#clock.now < heard.freshUntil ? heard.report : undefined;
  }
}

export function encodeReport(report: Report): Uint8Array {
  return Buffer.from(JSON.stringify(report));
}

/** Returns null for bytes that are no report. */
export function decodeReport(data: Buffer): Report | null {
  try {
    const report = JSON.parse(data.toString()) as Report;
    const indexes = [report.commitIndex, report.appliedIndex, ...report.digests.map(({ index }) => index)];
    return [report.version, ...indexes].every(Number.isSafeInteger) ? report : null;
  } catch {
    return null;
  }
}
