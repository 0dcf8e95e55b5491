/**
 * What the cluster knows of its clients' certificates: replicated state, mirrored in memory.
 *
 * A certificate is known by the id of its key (`keyIdOf`), so a revocation covers every certificate for that
 * key. Rows are JSON, since they rarely change. `../authority/` acts on them.
 */
import type { Store, WriteTransaction } from '@quorate/mvcc';
import { Listeners } from '../concurrency/listeners.ts';

/** The users' certificates. It belongs with the users, so snapshots and restores keep it. */
export const CERTIFICATES_TABLE = 'quorate_certificates';
/** What the members' folders hold. A restore leaves it out, since the new cluster has other members. */
export const AUTHORITY_TABLE = 'quorate_authority';

const KEY = 'key/';
const NEEDS_LISTING = 'user/';
const MEMBER = 'member/';
const ROTATION = 'rotation';

export interface Certificate {
  readonly id: string;
  readonly user: string;
  /** The id of the authority that issued it. Empty if it was revoked without having been listed. */
  readonly authority: string;
  readonly expiresMs: number;
}

/** Rows have these from feature level 3 on. */
export interface Issuance {
  /** The user who asked for it. Empty while authentication is off. */
  readonly issuedBy: string;
  readonly issuedMs: number;
}

export interface ListedCertificate extends Certificate, Partial<Issuance> {
  readonly isRevoked: boolean;
}

/** What a member reports of its folder. The certificate is the one that it has for root. */
export interface MemberFolder extends Certificate {
  /** Whether the member still trusts former authorities. */
  readonly isOverlapping: boolean;
  /** The age recipient for which a rotation encrypts the new keys. */
  readonly recipient: string;
}

/** The latest step of a replacement of the authorities. */
export interface Rotation {
  /** Counts the steps, so that of two which were prepared at the same time only one takes effect. */
  readonly step: number;
  /** The id of the new authority. */
  readonly authority: string;
  /** Null once the overlap has ended. */
  readonly handover: {
    /** The ids, in decimal, of the members that can decrypt `sealed`. */
    readonly members: readonly string[];
    /** The new authorities with their keys, encrypted, in base64. */
    readonly sealed: string;
  } | null;
}

export class CertificateRegister {
  /** Reports that an entry or a snapshot may have changed anything. */
  readonly changed = new Listeners<void>();
  readonly #store: Pick<Store, 'scanMeta'>;
  readonly #certificates = new Map<string, ListedCertificate>();
  readonly #usersWhoNeedListing = new Set<string>();
  readonly #folders = new Map<bigint, MemberFolder>();
  #rotation: Rotation | null = null;

  constructor(store: Pick<Store, 'scanMeta'>) {
    this.#store = store;
    this.reload();
  }

  /** By id. */
  get certificates(): ReadonlyMap<string, ListedCertificate> {
    return this.#certificates;
  }

  /** The users whose certificates count only if they are listed, whatever their authority. */
  get usersWhoNeedListing(): ReadonlySet<string> {
    return this.#usersWhoNeedListing;
  }

  /** By the member's id. That of a removed member stays, so that its certificate can be refused. */
  get folders(): ReadonlyMap<bigint, MemberFolder> {
    return this.#folders;
  }

  get rotation(): Rotation | null {
    return this.#rotation;
  }

  /** Reads the tables again, after a snapshot has replaced the store. */
  reload(): void {
    for (const mirror of [this.#certificates, this.#usersWhoNeedListing, this.#folders]) mirror.clear();
    this.#rotation = null;
    for (const table of [CERTIFICATES_TABLE, AUTHORITY_TABLE])
      this.#store.scanMeta(table, (key, row) => {
        this.#load(Buffer.from(key).toString(), Buffer.from(row).toString());
        return true;
      });
    this.changed.emit();
  }

  /** Lists a new certificate, unless its key is known, and forgets the user's expired ones. */
  applyIssue(
    transaction: WriteTransaction,
    certificate: Certificate & Partial<Issuance>,
    nowMs: number,
  ): void {
    if (this.#certificates.has(certificate.id)) return;
    this.#forget(transaction, ({ user, expiresMs }) => user === certificate.user && expiresMs < nowMs);
    this.#put(transaction, CERTIFICATES_TABLE, KEY + certificate.id, { ...certificate, isRevoked: false });
  }

  applyRevoke(
    transaction: Pick<WriteTransaction, 'putMeta'>,
    { id, user, authority, expiresMs }: Certificate,
  ): void {
    const { issuedBy, issuedMs } = this.#certificates.get(id) ?? {};
    const row = { id, user, authority, expiresMs, issuedBy, issuedMs, isRevoked: true };
    this.#put(transaction, CERTIFICATES_TABLE, KEY + id, row);
  }

  /** Revokes all certificates of a user, also those that are not listed. */
  applyRevokeUser(transaction: WriteTransaction, user: string): void {
    const all = [...this.#certificates.values(), ...this.#folders.values()];
    for (const certificate of inOrder(all.filter((each) => each.user === user)))
      this.applyRevoke(transaction, certificate);
    this.#put(transaction, CERTIFICATES_TABLE, NEEDS_LISTING + user, true);
  }

  /** A later user of that name must not inherit the certificates. */
  applyUserDelete(transaction: WriteTransaction, name: string): void {
    // A cluster without an authority of its own could never list a certificate for the name again.
    if (this.#folders.size === 0) return;
    this.#forget(transaction, ({ user, isRevoked }) => user === name && !isRevoked);
    this.#put(transaction, CERTIFICATES_TABLE, NEEDS_LISTING + name, true);
  }

  applyFolder(transaction: WriteTransaction, memberId: bigint, folder: MemberFolder): void {
    this.#put(transaction, AUTHORITY_TABLE, MEMBER + memberId, folder);
  }

  applyRotation(transaction: WriteTransaction, rotation: Rotation): void {
    if (rotation.step !== (this.#rotation?.step ?? 0) + 1) return;
    this.#put(transaction, AUTHORITY_TABLE, ROTATION, rotation);
    if (rotation.handover === null)
      this.#forget(transaction, ({ authority, isRevoked }) => authority !== rotation.authority && !isRevoked);
  }

  #forget(transaction: WriteTransaction, test: (certificate: ListedCertificate) => boolean): void {
    for (const { id } of inOrder(this.#certificates.values().filter(test))) {
      transaction.removeMeta(CERTIFICATES_TABLE, Buffer.from(KEY + id));
      this.#certificates.delete(id);
    }
  }

  #put(transaction: Pick<WriteTransaction, 'putMeta'>, table: string, key: string, value: unknown): void {
    const row = JSON.stringify(value);
    transaction.putMeta(table, Buffer.from(key), Buffer.from(row));
    this.#load(key, row);
  }

  #load(key: string, row: string): void {
    if (key.startsWith(KEY)) this.#certificates.set(key.slice(KEY.length), JSON.parse(row));
    else if (key.startsWith(NEEDS_LISTING)) this.#usersWhoNeedListing.add(key.slice(NEEDS_LISTING.length));
    else if (key.startsWith(MEMBER)) this.#folders.set(BigInt(key.slice(MEMBER.length)), JSON.parse(row));
    else if (key === ROTATION) this.#rotation = JSON.parse(row);
  }
}

/** The order of a mirror depends on when its member loaded it, and that of the writes must not. */
function inOrder(certificates: Iterable<Certificate>): Certificate[] {
  return [...certificates].sort((a, b) => Number(a.id > b.id) - Number(a.id < b.id));
}
