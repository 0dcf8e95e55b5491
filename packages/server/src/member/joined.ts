/** Readiness as reported to health checks and to a service manager such as systemd. */

import { DomainError, type Done } from '../errors.ts';
import type { ServedMember } from './views.ts';

const POLL_MS = 50;

/**
 * Calls `done` once the member can serve linearizable reads and has published its name and client URLs.
 * It is never called if the member ends first.
 */
export function whenJoined(member: ServedMember, done: () => void): void {
  confirmPublished(member, Number.POSITIVE_INFINITY, (error) => {
    if (member.ended) return;
    if (error === null) done();
    else member.env.setTimer(POLL_MS, () => whenJoined(member, done));
  });
}

/** Confirms reads until one fails or finds the member published. */
export function confirmPublished(member: ServedMember, deadlineMs: number, done: Done): void {
  member.confirmRead(deadlineMs, (error) => {
    if (error !== null || member.isPublished) done(error);
    else if (member.env.monotonicMs() >= deadlineMs) done(new DomainError('REQUEST_TIMED_OUT'));
    else member.env.setTimer(POLL_MS, () => confirmPublished(member, deadlineMs, done));
  });
}
