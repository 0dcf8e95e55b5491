/**
 * The replicated state that the node keeps beside the user's machine: the members, the number of commands
 * applied, the machines' version, and the last batch of each node (thesis §6.3). It is part of every
 * snapshot.
 */
import type { NodeId } from '@quorate/raft';
import type { BatchHeader } from './batch.ts';
import type { Position } from './machine.ts';
import { type Change, type MemberRecord, Membership, type Peer } from './membership.ts';

interface Session {
  readonly incarnation: number;
  readonly sequence: number;
}

/** The JSON in a snapshot. Ids are decimal strings. */
interface Stored {
  readonly version: number;
  readonly commandIndex: number;
  readonly machineVersion?: number;
  readonly isStream: boolean;
  readonly members: readonly (Omit<MemberRecord, 'id'> & { id: string; session?: Session | undefined })[];
}

/** A release that knows no versions of machines reads only the first format, and so refuses the second. */
const Format = { plain: 1, versioned: 2 } as const;

export class SystemState {
  membership: Membership;
  /** The index of the last command, as the machine sees it. */
  commandIndex = 0;
  /** The version that all machines have reached. */
  machineVersion = 0;
  readonly #sessions = new Map<NodeId, Session>();

  private constructor(records: readonly MemberRecord[]) {
    this.membership = new Membership(records);
  }

  static founded(founders: readonly Peer[]): SystemState {
    return new SystemState(founders.map(({ id, address }) => ({ id, address, role: 'voter' })));
  }

  static decode(data: Uint8Array): { system: SystemState; isStream: boolean } {
    const stored = JSON.parse(Buffer.from(data).toString()) as Stored;
    const { version, commandIndex, machineVersion = 0, isStream, members } = stored;
    if (version > Format.versioned) throw new Error('the snapshot was written by a newer release');
    const system = new SystemState(
      members.map(({ id, address, role }) => ({ id: BigInt(id), address, role })),
    );
    system.commandIndex = commandIndex;
    system.machineVersion = machineVersion;
    for (const { id, session } of members) if (session) system.#sessions.set(BigInt(id), session);
    return { system, isStream };
  }

  get position(): Position {
    return { index: this.commandIndex, version: this.machineVersion };
  }

  /** @param isStream whether the machine gave its content as a stream, and so expects one back */
  encode(isStream: boolean): Uint8Array {
    const members = this.membership.records.map((record) => ({
      ...record,
      id: String(record.id),
      session: this.#sessions.get(record.id),
    }));
    const { commandIndex, machineVersion } = this;
    const version = machineVersion === 0 ? Format.plain : Format.versioned;
    const stored: Stored = { version, commandIndex, machineVersion, isStream, members };
    return Buffer.from(JSON.stringify(stored));
  }

  /** The last batch that was applied of one start of a node, or Infinity if a later start has proposed. */
  lastSequence(node: NodeId, incarnation: number): number {
    const session = this.#sessions.get(node);
    if (session === undefined || session.incarnation < incarnation) return 0;
    return session.incarnation === incarnation ? session.sequence : Number.POSITIVE_INFINITY;
  }

  /**
   * Records a batch if it is to be applied. A repeated one is not. Nor is one that has overtaken a batch
   * which its node is still retrying; that node sends both again.
   */
  admit({ node, incarnation, sequence, isOldest }: BatchHeader): boolean {
    const last = this.lastSequence(node, incarnation);
    if (sequence <= last || (sequence > last + 1 && !isOldest)) return false;
    if (this.membership.get(node)?.role === 'removed') return false;
    this.#sessions.set(node, { incarnation, sequence });
    return true;
  }

  /** Makes a change of members, if it fits. */
  change(change: Change): boolean {
    if (this.membership.objectionTo(change) !== null) return false;
    this.membership = this.membership.after(change);
    return true;
  }
}
