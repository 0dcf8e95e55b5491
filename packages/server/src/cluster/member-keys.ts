/**
 * Registers the members' public keys in the log, whether or not authentication is on, so that they are known
 * everywhere by the time it is. `../transport/gatekeeper.ts` says what they are for.
 */
import type { ActingHost } from '../consensus/host.ts';
import type { Members } from '../membership/members.ts';

export class KeyRegistrar {
  readonly #member: ActingHost;
  readonly #members: Members;
  #isProposing = false;

  constructor(member: ActingHost, members: Members) {
    this.#member = member;
    this.#members = members;
  }

  tick(): void {
    const member = this.#member;
    const { memberId, network } = member;
    if (this.#isProposing || !member.isLeader || !member.hasFeature('member-keys')) return;
    if (member.isAlone && this.#members.keyOf(memberId) === null) return;
    // One that has not started yet may still come back with another folder, and so with another key.
    const started = this.#members
      .list()
      .filter(({ id, clientUrls }) => id !== memberId && clientUrls.length > 0);
    // The leader's own key comes first, since its endorsements count only where that is known.
    for (const id of [memberId, ...started.map((other) => other.id)]) {
      const key = network.keyToRegister?.(id) ?? null;
      if (key === null) continue;
      this.#isProposing = true;
      member.proposeInternal({ kind: 'member-key', memberId: id, ...key }, Number.POSITIVE_INFINITY, () => {
        this.#isProposing = false;
      });
      return;
    }
  }
}
