/**
 * Addresses and checks what the nodes send each other. A packet is:
 *
 *     version u8 | kind u8 | cluster 16 bytes | sender u64 | length u16 | sender's address | body
 *
 * The address lets a node answer a leader that has joined later than its own log reaches.
 *
 * A node without a leader probes the members, and stops if one answers that it was removed. It does not stop
 * on applying its removal: the others may not have that on disk yet, and would need its vote after a crash.
 * A recovered cluster gives the same answer to every node of the cluster that it replaces.
 */
import {
  CodecError,
  decodeMessage,
  encodeMessage,
  encodeMessageParts,
  type Message,
  type NodeId,
} from '@quorate/raft';
import { asBuffer } from './batch.ts';
import type { Membership } from './membership.ts';
import type { ClusterSettings } from './options.ts';
import { decodeReport, encodeReport, type Report } from './reports.ts';
import type { Receiver, Transport } from './transport.ts';

const VERSION = 1;
/** The body is a raft message, nothing, the removed node's id, or a report. */
const Kind = { message: 1, probe: 2, removed: 3, report: 4 } as const;
const CLUSTER_AT = 2;
const SENDER_AT = 18;
const LENGTH_AT = 26;
const ADDRESS_AT = 28;
/** Entries of this size are passed to the transport without a copy. */
const SHARED_BYTES = 2048;
/** Anyone who can connect may cause a problem, so only this many are remembered. */
const MAX_PROBLEMS = 32;
/** A problem is over after this many packets without it. One would not do, since a link may work one way. */
const SOUND_PACKETS = 3;

export interface PeersHost {
  membership(): Membership;
  onMessage(message: Message): void;
  onSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void>;
  onReport(id: NodeId, report: Report): void;
  onUnreachable(id: NodeId): void;
  onRemoved(): void;
  /** Called when an address has a problem that it did not have before. */
  warn(description: string): void;
}

interface Packet {
  readonly kind: number;
  readonly sender: NodeId;
  readonly address: string;
  readonly body: Buffer;
}

export class Peers implements Receiver {
  readonly #id: NodeId;
  readonly #cluster: Uint8Array;
  readonly #replaced: Uint8Array | null;
  readonly #transport: Transport;
  readonly #host: PeersHost;
  /** The addresses that senders gave for themselves. */
  readonly #announced = new Map<NodeId, string>();
  readonly #problems = new Map<string, { readonly description: string; soundPackets: number }>();

  constructor({ id, cluster, replaced, transport }: ClusterSettings, host: PeersHost) {
    this.#id = id;
    this.#cluster = cluster;
    this.#replaced = replaced;
    this.#transport = transport;
    this.#host = host;
  }

  /** What is wrong with the nodes that have not been heard from since. */
  get problems(): string[] {
    return Array.from(this.#problems.values(), ({ description }) => description);
  }

  send(message: Message): void {
    const address = this.#addressOf(message.to);
    if (address === undefined) return;
    const body = encodeMessageParts(message, SHARED_BYTES, Buffer.allocUnsafe);
    this.#transport.send(address, [this.#header(Kind.message), ...body]);
  }

  /** Returns whether it was delivered. */
  async sendSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<boolean> {
    const address = this.#addressOf(message.to)!;
    const head = Buffer.concat([this.#header(Kind.message), encodeMessage(message)]);
    try {
      await this.#transport.sendStream(address, head, content);
      return true;
    } catch (error) {
      this.#report(address, `did not take a snapshot: ${(error as Error).message}`);
      return false;
    }
  }

  probe(): void {
    this.#broadcast([this.#header(Kind.probe)]);
  }

  sendReport(report: Report): void {
    if (this.#isMember(this.#id)) this.#broadcast([this.#header(Kind.report), encodeReport(report)]);
  }

  onPacket(bytes: Uint8Array): void {
    const packet = this.#open(bytes);
    if (packet === null) return;
    if (packet.kind === Kind.message) {
      const message = this.#messageIn(packet);
      if (message?.snapshot === null) this.#host.onMessage(message);
    } else if (packet.kind === Kind.report) {
      const report = this.#isMember(packet.sender) ? decodeReport(packet.body) : null;
      if (report === null) return;
      this.#onSoundPacket(packet.address);
      this.#host.onReport(packet.sender, report);
    } else if (packet.kind === Kind.removed) {
      if (packet.body.equals(idBytes(this.#id))) this.#host.onRemoved();
    } else if (this.#host.membership().get(packet.sender)?.role === 'removed') {
      const address = packet.address || this.#addressOf(packet.sender)!;
      this.#transport.send(address, [this.#header(Kind.removed), idBytes(packet.sender)]);
    }
  }

  async onStream(head: Uint8Array, content: AsyncIterable<Uint8Array>): Promise<void> {
    const packet = this.#open(head);
    const message = packet && this.#messageIn(packet);
    if (!message?.snapshot) throw new Error('the snapshot is meant for another node or cluster');
    await this.#host.onSnapshot(message, content);
  }

  onUnreachable(address: string, error: Error): void {
    const member = this.#host.membership().members.find((each) => each.address === address);
    if (member === undefined) return;
    this.#report(address, `is unreachable: ${error.message}`);
    this.#host.onUnreachable(member.id);
  }

  /** Forgets the problems so far, since they may concern nodes that have left. */
  onMembershipChange(): void {
    this.#problems.clear();
  }

  #broadcast(parts: readonly Uint8Array[]): void {
    for (const { id, address } of this.#host.membership().members) {
      if (id !== this.#id) this.#transport.send(address, parts);
    }
  }

  #isMember(id: NodeId): boolean {
    return this.#host.membership().members.some((member) => member.id === id);
  }

  #addressOf(id: NodeId): string | undefined {
    return this.#host.membership().get(id)?.address ?? this.#announced.get(id);
  }

  #header(kind: number, cluster: Uint8Array = this.#cluster): Buffer {
    const address = this.#addressOf(this.#id) ?? '';
    const length = Buffer.byteLength(address);
    const header = Buffer.allocUnsafe(ADDRESS_AT + length);
    header[0] = VERSION;
    header[1] = kind;
    header.set(cluster, CLUSTER_AT);
    header.writeBigUInt64BE(this.#id, SENDER_AT);
    header.writeUInt16BE(length, LENGTH_AT);
    header.write(address, ADDRESS_AT);
    return header;
  }

  /** Returns null for a packet that is not from this cluster. */
  #open(bytes: Uint8Array): Packet | null {
    const data = asBuffer(bytes);
    if (data.length < ADDRESS_AT || data[0] !== VERSION) return this.#report('', 'speaks another protocol');
    const bodyAt = ADDRESS_AT + data.readUInt16BE(LENGTH_AT);
    const address = data.toString('utf8', ADDRESS_AT, bodyAt);
    const sender = data.readBigUInt64BE(SENDER_AT);
    const isOf = (cluster: Uint8Array): boolean =>
      data.compare(cluster, 0, cluster.length, CLUSTER_AT, SENDER_AT) === 0;
    if (this.#replaced !== null && isOf(this.#replaced)) {
      if (data[1] === Kind.removed || address === '') return null;
      this.#transport.send(address, [this.#header(Kind.removed, this.#replaced), idBytes(sender)]);
      return this.#report(address, 'belongs to the cluster that this one has replaced, and was told to stop');
    }
    if (!isOf(this.#cluster)) {
      return this.#report(
        address,
        'belongs to another cluster: its `peers` or `clusterName` differ from ours',
      );
    }
    if (address !== '') this.#announced.set(sender, address);
    return { kind: data[1]!, sender, address, body: data.subarray(bodyAt) };
  }

  #messageIn({ address, body }: Packet): Message | null {
    try {
      const message = decodeMessage(body, { copy: false });
      if (message.to !== this.#id) return this.#report(address, `takes this node for node ${message.to}`);
      this.#onSoundPacket(address);
      return message;
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      return this.#report(address, `sent a message that cannot be read: ${error.message}`);
    }
  }

  #onSoundPacket(address: string): void {
    const problem = this.#problems.get(address);
    if (problem !== undefined && ++problem.soundPackets >= SOUND_PACKETS) this.#problems.delete(address);
  }

  #report(address: string, problem: string): null {
    const description = `${address === '' ? 'a node' : `the node at ${JSON.stringify(address)}`} ${problem}`;
    const isNew = this.#problems.get(address)?.description !== description;
    if (isNew && this.#problems.size === MAX_PROBLEMS) this.#problems.clear();
    this.#problems.set(address, { description, soundPackets: 0 });
    if (isNew) this.#host.warn(description);
    return null;
  }
}

function idBytes(id: NodeId): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64BE(id);
  return bytes;
}
