/**
 * Decides whether the other end of a stream is the member that it claims to be.
 *
 * When a stream opens, each end signs the random challenges of both with its own key:
 *
 *     caller                                   responder
 *     metadata, with a challenge          ──▶
 *                                         ◀──  `proof` frame, with a challenge
 *     `proof` frame                       ──▶
 *                                         ◀──  welcome or refusal
 *
 * This happens always, so that open streams can be judged when authentication is turned on. From then on, a
 * key counts as that of a member in three cases:
 *
 *   - It is registered for that member in the log (`../cluster/member-keys.ts`).
 *   - A chain of endorsements leads from it to a registered key. So a member that was down recognises one
 *     that was added meanwhile.
 *   - None is registered, and it has answered at the member's listed URL, which only root can set. So a
 *     member that joins or was restored needs no secret from anybody.
 *
 * Nothing after the opening is signed or encrypted. That is what TLS is for.
 */
import { formatId } from '../membership/ids.ts';
import type { Endorsement, MemberKey } from '../membership/member-key.ts';
import { PeerError } from './errors.ts';
import { type Frame, FrameKind, jsonFrame, MAX_JSON_BYTES, readJson } from './frames.ts';
import { parseId, type Refusal } from './handshake.ts';
import { isSignedBy, type SigningKey } from './signing-key.ts';

/** Each link is a change of leader between two additions, all of which one member would have to miss. */
const MAX_ENDORSEMENTS = 16;

/** What the replicated state says, as applied here. */
export interface KeyDirectory {
  requiresProof(): boolean;
  /** Also of a removed member. */
  keyOf(id: bigint): MemberKey | null;
}

export interface GatekeeperOptions {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly signingKey: SigningKey;
  readonly directory: KeyDirectory;
  /** Whether the cluster that this member is joining has said that it requires proof. */
  readonly isWarned: boolean;
  isRemoved(id: bigint): boolean;
  /** Undefined unless `id` is in the member list. */
  listedUrls(id: bigint): readonly string[] | undefined;
}

/** The opening of one stream, which both ends sign. */
export interface Opening {
  readonly caller: bigint;
  readonly responder: bigint;
  readonly callerChallenge: string;
  readonly responderChallenge: string;
}

/** A key that the other end has shown to be its own. */
export interface Proof {
  readonly key: string;
  /** The first is of `key`, and each further one of the key that made the one before. */
  readonly endorsements: readonly Endorsement[];
  /** Whether the other end's own state requires proof. */
  readonly isRequiredThere: boolean;
  readonly opening: Opening;
}

export class Gatekeeper {
  readonly #options: GatekeeperOptions;
  /** The key that last answered at each member's listed URL. */
  readonly #keysAtUrls = new Map<bigint, string>();
  /** A member requires proof, and this one may only be behind. It ends when the own state has caught up. */
  #isWarned: boolean;

  constructor(options: GatekeeperOptions) {
    this.#options = options;
    this.#isWarned = options.isWarned;
  }

  get requiresProof(): boolean {
    const isRequired = this.#options.directory.requiresProof();
    if (isRequired) this.#isWarned = false;
    return isRequired || this.#isWarned;
  }

  /** This member's part of an opening. */
  prove(opening: Opening): Frame {
    const { memberId, signingKey, directory } = this.#options;
    return jsonFrame(FrameKind.proof, {
      challenge: opening.responderChallenge,
      key: signingKey.publicKey,
      signature: signingKey.sign(this.#openingStatement(opening, memberId)),
      endorsements: this.#ownEndorsements(),
      isRequired: directory.requiresProof(),
    });
  }

  /**
   * Reads the other end's part of an opening.
   * @param known the caller learns the responder's challenge only from this frame
   * @throws PeerError unless it is well formed and signed
   */
  verify({ kind, bytes }: Frame, known: Omit<Opening, 'responderChallenge'> & Partial<Opening>): Proof {
    const wrong = (): PeerError => new PeerError('PEER_UNPROVEN', 'the proof of the other end is not valid');
    if (kind !== FrameKind.proof) throw wrong();
    const { challenge, key, signature, endorsements, isRequired } = readJson(bytes, MAX_JSON_BYTES);
    if (typeof challenge !== 'string' || typeof key !== 'string' || typeof signature !== 'string')
      throw wrong();
    const opening = { responderChallenge: challenge, ...known };
    const signer = opening.caller === this.#options.memberId ? opening.responder : opening.caller;
    if (!isSignedBy(key, this.#openingStatement(opening, signer), signature)) throw wrong();
    return {
      key,
      endorsements: readEndorsements(endorsements),
      isRequiredThere: isRequired === true,
      opening,
    };
  }

  /** Notes the proof of a responder. @param url where it was dialled; null if it has dialled back */
  noteResponder(id: bigint, url: string | null, proof: Proof): void {
    const listed = this.#options.listedUrls(id);
    // Until proof is required, any route counts. Authentication may be turned on before any key is
    // registered, which must not cut off a member that cannot be dialled.
    if (listed !== undefined && (!this.requiresProof || (url !== null && listed.includes(url))))
      this.#keysAtUrls.set(id, proof.key);
    if (proof.isRequiredThere && !this.requiresProof && this.#isMember(id, proof)) this.#isWarned = true;
  }

  /** Why the other end is not taken for the member `id`, or null. */
  check(id: bigint, proof: Proof | null): Refusal | null {
    if (!this.requiresProof || (proof !== null && this.#isMember(id, proof))) return null;
    const why =
      proof === null
        ? 'it has shown no key'
        : this.#options.directory.keyOf(id) === null
          ? 'its key is not registered, and has not answered at its peer URL yet'
          : 'its key is not the registered one; if it has lost the file peer-key, replace the member';
    const message = `authentication is on, and ${formatId(id)} has not proved that it is a member: ${why}`;
    return { code: 'PEER_UNPROVEN', message, from: id };
  }

  /** Whether only a dial to its URL can show that `key` is that of the member `id`. */
  needsDial(id: bigint, key: string): boolean {
    return this.#options.directory.keyOf(id) === null && this.#keysAtUrls.get(id) !== key;
  }

  /**
   * @param key of a peer that is let in; undefined for this member's own
   * @returns null if it is registered
   */
  endorseIfNew(id: bigint, key: string = this.#options.signingKey.publicKey): MemberKey | null {
    const { memberId, signingKey, directory } = this.#options;
    if (directory.keyOf(id)?.key === key) return null;
    const signature = signingKey.sign(this.#keyStatement(id, key));
    return { key, by: memberId, byKey: signingKey.publicKey, signature };
  }

  #isMember(id: bigint, { key, endorsements }: Proof): boolean {
    const { directory, isRemoved } = this.#options;
    if ((directory.keyOf(id)?.key ?? this.#keysAtUrls.get(id)) === key) return true;
    let statement = this.#keyStatement(id, key);
    for (const { by, byKey, signature } of endorsements) {
      // A removed member still has its key. What it endorsed before its removal is registered here too.
      if (isRemoved(by) || !isSignedBy(byKey, statement, signature)) return false;
      if (directory.keyOf(by)?.key === byKey) return true;
      statement = this.#keyStatement(by, byKey);
    }
    return false;
  }

  #ownEndorsements(): readonly Record<keyof Endorsement, string>[] {
    const { memberId, directory } = this.#options;
    const chain: Record<keyof Endorsement, string>[] = [];
    for (let id = memberId; chain.length < MAX_ENDORSEMENTS;) {
      const registered = directory.keyOf(id);
      if (registered === null || registered.by === id) break;
      chain.push({ by: formatId(registered.by), byKey: registered.byKey, signature: registered.signature });
      id = registered.by;
    }
    return chain;
  }

  /** It names the signer, so that neither end's proof can be sent back as the other's. */
  #openingStatement(
    { caller, responder, callerChallenge, responderChallenge }: Opening,
    signer: bigint,
  ): string {
    const ids = [this.#options.clusterId, signer, caller, responder].map(formatId);
    return JSON.stringify(['quorate stream', ...ids, callerChallenge, responderChallenge]);
  }

  #keyStatement(id: bigint, key: string): string {
    return JSON.stringify(['quorate member key', formatId(this.#options.clusterId), formatId(id), key]);
  }
}

/** The well-formed beginning of an untrusted list. */
function readEndorsements(value: unknown): Endorsement[] {
  const chain: Endorsement[] = [];
  for (const item of Array.isArray(value) ? value.slice(0, MAX_ENDORSEMENTS) : []) {
    const { by, byKey, signature } = (item ?? {}) as Record<string, unknown>;
    const id = typeof by === 'string' ? parseId(by) : null;
    if (id === null || typeof byKey !== 'string' || typeof signature !== 'string') break;
    chain.push({ by: id, byKey, signature });
  }
  return chain;
}
