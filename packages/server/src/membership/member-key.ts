/** A member's public key as the member list stores it. `../transport/gatekeeper.ts` says what it is for. */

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

export function encodeMemberKey({ key, by, byKey, signature }: MemberKey): Uint8Array {
  return Buffer.from(JSON.stringify({ key, by: `${by}`, byKey, signature }), 'utf8');
}

export function decodeMemberKey(bytes: Uint8Array): MemberKey {
  const { key, by, byKey, signature } = JSON.parse(Buffer.from(bytes).toString('utf8'));
  return { key, by: BigInt(by), byKey, signature };
}
