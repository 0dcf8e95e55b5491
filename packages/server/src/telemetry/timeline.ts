/**
 * Where a request spent its time. The record of a pending proposal or read doubles as its timeline, and the
 * clock is read once per batch, so every request can have one.
 *
 * Times are on `Env.monotonicMs`. Null means that the request did not get that far.
 */
export type Timeline = WriteTimeline | ReadTimeline;

export interface WriteTimeline {
  readonly kind: 'write';
  /** The log entry. */
  readonly data: Uint8Array;
  readonly startedMs: number;
  /** When raft accepted the proposal. From then on it may be applied even if the caller stops waiting. */
  submittedMs: number | null;
  /** When this member learned of the commit. Filled in when the entry is applied. */
  committedMs: number | null;
}

export interface ReadTimeline {
  readonly kind: 'read';
  readonly startedMs: number;
  /** When the leader confirmed the read index. */
  confirmedMs: number | null;
  /** When this member had applied up to that index. */
  caughtUpMs: number | null;
}

/** The steps, and what to do if one of them dominates a slow request. */
export const STEP_HINTS = {
  receive: 'the request arrived slowly: check its size and the network to the client',
  queue: 'there was no leader, or earlier writes held the disk: check leader changes and fsync times',
  commit: 'a quorum was slow to store the write: check fsync times and round trips between members',
  apply: 'use smaller transactions and deletions, and check the CPU and backend commit times',
  'read-index':
    'a quorum was slow to confirm the leader: check leader changes and round trips between members',
  'catch-up': 'this member is behind the leader: check its CPU and disk',
  read: 'read large ranges in pages with a limit, and check the CPU',
  handle: 'check the size of the request and the response, and the CPU',
};

export interface Step {
  readonly name: keyof typeof STEP_HINTS;
  readonly startMs: number;
  readonly endMs: number;
}

/** Divides a call into consecutive steps. If it failed, the last step is the one it was stuck in. */
export function stepsOf(timeline: Timeline | null, startMs: number, endMs: number): Step[] {
  if (timeline === null) return [{ name: 'handle', startMs, endMs }];
  const ends =
    timeline.kind === 'write'
      ? { queue: timeline.submittedMs, commit: timeline.committedMs, apply: null }
      : { 'read-index': timeline.confirmedMs, 'catch-up': timeline.caughtUpMs, read: null };
  const steps: Step[] = [];
  for (const [name, atMs] of Object.entries({ receive: timeline.startedMs, ...ends })) {
    const fromMs = steps.at(-1)?.endMs ?? startMs;
    steps.push({ name: name as Step['name'], startMs: fromMs, endMs: Math.max(fromMs, atMs ?? endMs) });
    if (atMs === null) break;
  }
  return steps;
}
