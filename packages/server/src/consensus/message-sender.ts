/** Hands raft's messages to the network. When they may leave is decided by the driver. */
import { encodeMessageParts, type Message, MessageType } from '@quorate/raft';
import type { Env } from '../env.ts';
import type { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { MessageKind, Network } from '../transport/network.ts';

/** Entries of this size go to the followers' sockets without a copy. */
const SHARED_ENTRY_BYTES = 8 * 1024;

export class MessageSender {
  readonly #network: Network;
  readonly #snapshots: OutgoingSnapshots;
  readonly #env: Pick<Env, 'log'>;
  #silentTicksLeft = 0;
  /** The last term whose leader was reported for having another history. */
  #contradictedTerm = 0;

  constructor(network: Network, snapshots: OutgoingSnapshots, env: Pick<Env, 'log'>) {
    this.#network = network;
    this.#snapshots = snapshots;
    this.#env = env;
  }

  send(message: Message): void {
    // Sending it would only bring the same entries again, at once and without end.
    if (refusesCommitted(message)) this.#reportContradiction(message);
    else if (message.type === MessageType.snapshot) this.#snapshots.send(message, this.#network);
    else if (this.#silentTicksLeft === 0) {
      const parts = encodeMessageParts(message, SHARED_ENTRY_BYTES, Buffer.allocUnsafe);
      this.#network.send(message.to, parts, kindOf(message));
    }
  }

  /** Drops all messages but snapshots for that many ticks. With 0, it sends again. */
  silenceFor(ticks: number): void {
    this.#silentTicksLeft = ticks;
  }

  tick(): void {
    if (this.#silentTicksLeft > 0) this.#silentTicksLeft--;
  }

  #reportContradiction({ index, term, to }: Message): void {
    if (term === this.#contradictedTerm) return;
    this.#contradictedTerm = term;
    const fields = { leader: to.toString(16), index };
    this.#env.log.log('error', 'the leader has another history than this member', fields);
  }
}

function kindOf({ type }: Message): MessageKind {
  switch (type) {
    case MessageType.append:
    case MessageType.appendResponse:
    case MessageType.propose:
    case MessageType.transferLeader:
      return 'append';
    default:
      return 'control';
  }
}

/** Every leader has all that is committed, so this one is of another cluster. A stale term names no index. */
function refusesCommitted({ type, reject, index, commit }: Message): boolean {
  return reject && type === MessageType.appendResponse && index > 0 && index === commit;
}
