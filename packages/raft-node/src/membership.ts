/**
 * Who is in the cluster, and at which address. A node only moves forward, from learner to voter to removed,
 * and its id is never used again. So a change that reaches the log twice, or late, does no harm.
 */
import { type ConfChange, type ConfState, EMPTY_CONF, type NodeId } from '@quorate/raft';

export interface Peer {
  readonly id: NodeId;
  /** Where the other nodes reach this one: `host:port`, unless the transport has its own form. */
  readonly address: string;
}

export interface Member extends Peer {
  /** A learner receives the log, but does not count towards a quorum. */
  readonly role: 'voter' | 'learner';
}

export interface MemberRecord extends Peer {
  readonly role: Member['role'] | 'removed';
}

export interface Change {
  readonly kind: keyof typeof ROLE_AFTER;
  readonly id: NodeId;
  /** Only a new node needs one. */
  readonly address?: string;
}

const ROLE_AFTER = { 'add-learner': 'learner', 'add-voter': 'voter', 'remove-node': 'removed' } as const;

export class Membership {
  /** In order of id, with the nodes that were removed. */
  readonly records: readonly MemberRecord[];
  readonly members: readonly Member[];

  constructor(records: readonly MemberRecord[]) {
    this.records = records.map((record) => Object.freeze({ ...record })).sort(byId);
    this.members = Object.freeze(
      this.records.filter((record): record is Member => record.role !== 'removed'),
    );
  }

  get(id: NodeId): MemberRecord | undefined {
    return this.records.find((record) => record.id === id);
  }

  get conf(): ConfState {
    const idsOf = (role: Member['role']): NodeId[] =>
      this.members.filter((member) => member.role === role).map(({ id }) => id);
    return { ...EMPTY_CONF, voters: idsOf('voter'), learners: idsOf('learner') };
  }

  /** How many voters make a majority. */
  get quorum(): number {
    return Math.floor(this.members.filter(({ role }) => role === 'voter').length / 2) + 1;
  }

  /** Why the change cannot be made, or null if it can. */
  objectionTo({ kind, id, address }: Change): string | null {
    const record = this.get(id);
    if (record?.role === 'removed') return `node ${id} was removed, and an id is never used again`;
    if (kind === 'add-learner') {
      const rival = record ?? this.members.find((member) => member.address === address);
      return rival === undefined ? null : `node ${rival.id} is already a member at ${rival.address}`;
    }
    if (record === undefined) return `node ${id} is not a member`;
    if (record.role === 'learner') return null;
    if (kind === 'add-voter') return `node ${id} is already a voter`;
    return this.conf.voters.length === 1 ? `node ${id} is the last voter` : null;
  }

  after({ kind, id, address = '' }: Change): Membership {
    const changed = { id, address: this.get(id)?.address ?? address, role: ROLE_AFTER[kind] };
    return new Membership([...this.records.filter((record) => record.id !== id), changed]);
  }
}

export function byId(a: Peer, b: Peer): number {
  return a.id < b.id ? -1 : 1;
}

export function toConfChange({ kind, id, address = '' }: Change): ConfChange {
  return { transition: 'auto', steps: [{ kind, id }], context: Buffer.from(address) };
}

/** The log's first entry, in which raft repeats the founders, reads as a promotion that changes nothing. */
export function fromConfChange({ steps, context }: ConfChange): Change {
  return { ...steps[0]!, address: Buffer.from(context).toString() };
}
