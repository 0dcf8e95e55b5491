/** Publishes a member's name and client URLs in the member list, where clients look for endpoints. */

import { NONE } from '@quorate/raft';
import type { ActingHost } from '../consensus/host.ts';
import type { Members } from '../membership/members.ts';
import type { VersionMonitor } from './version-monitor.ts';

interface Lifecycle {
  readonly isServing: boolean;
  readonly isClosing: boolean;
}

export class Publisher {
  readonly #member: ActingHost;
  readonly #members: Members;
  readonly #lifecycle: Lifecycle;
  readonly #versionMonitor: VersionMonitor;
  /** Null until `advertise`, if the system chooses a port. */
  #clientUrls: readonly string[] | null;
  #isPublishing = false;

  constructor(member: ActingHost, members: Members, lifecycle: Lifecycle, versionMonitor: VersionMonitor) {
    this.#member = member;
    this.#members = members;
    this.#lifecycle = lifecycle;
    this.#versionMonitor = versionMonitor;
    this.#clientUrls = member.config.clientUrls;
  }

  get isPublished(): boolean {
    const { memberId, config } = this.#member;
    const own = this.#members.get(memberId);
    return own?.name === config.name && own.clientUrls.join() === this.#clientUrls?.join();
  }

  /**
   * @param done called when a leader has tried, so that its first client is not sent to the ports of an
   *   earlier run. Any other member calls it at once: it may be waiting for peers that are started after it.
   */
  advertise(clientUrls: readonly string[], done: () => void): void {
    this.#clientUrls = clientUrls;
    if (this.#member.isLeader && !this.#lifecycle.isClosing) this.#publish(clientUrls, done);
    else done();
  }

  /** Does nothing if the list is up to date. Call it on each tick, so that a failure is retried. */
  maybePublish(): void {
    const { leader, memberId } = this.#member;
    if (this.#isPublishing || !this.#lifecycle.isServing || leader === NONE) return;
    if (this.#clientUrls === null || this.isPublished) return;
    if (this.#members.get(memberId) !== null) this.#publish(this.#clientUrls);
  }

  #publish(clientUrls: readonly string[], done?: () => void): void {
    const { memberId, config, env } = this.#member;
    const operation = { kind: 'member-attributes', memberId, name: config.name, clientUrls } as const;
    this.#isPublishing = true;
    // A new cluster would otherwise answer without a version until the next tick.
    this.#versionMonitor.tick(env.monotonicMs());
    this.#member.proposeInternal(operation, Number.POSITIVE_INFINITY, () => {
      this.#isPublishing = false;
      done?.();
    });
  }
}
