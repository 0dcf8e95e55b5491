/**
 * Registers the members' public keys in the log, whether or not authentication is on, so that they are known
 * everywhere by the time it is. `../transport/gatekeeper.ts` says what they are for.
 */
import type { Member } from '../member/member.ts';
import type { Members } from './members.ts';

/** A member's statement that a key is another member's. Keys and signatures are in base64url. */
export interface Endorsement {
  readonly by: bigint;
  readonly byKey: string;
  readonly signature: string;
}

/** A member's public key, endorsed by the leader that registered it. */
export interface MemberKey extends Endorsement {
  readonly key: string;
}

export class KeyRegistrar {
  readonly #member: Member;
  readonly #members: Members;
  #isProposing = false;

  constructor(member: Member, members: Members) {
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

export function encodeMemberKey({ key, by, byKey, signature }: MemberKey): Uint8Array {
  return Buffer.from(JSON.stringify({ key, by: `${by}`, byKey, signature }), 'utf8');
}

export function decodeMemberKey(bytes: Uint8Array): MemberKey {
  const { key, by, byKey, signature } = JSON.parse(Buffer.from(bytes).toString('utf8'));
  return { key, by: BigInt(by), byKey, signature };
}
