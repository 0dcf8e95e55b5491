/**
 * Speeds up the first election after a start (`--initial-election-tick-advance`) without pre-vote. With it,
 * `early-election.ts` does better.
 *
 * When all members start together, waiting a full election timeout is needless downtime. So, as in etcd, the
 * election clock jumps forward once a majority is connected. Two ticks remain for an existing leader to be
 * heard. Reads stay safe because they never depend on this clock.
 */

import { NONE, type RawNode } from '@quorate/raft';
import { electionTicksOf } from '../config/member-config.ts';
import type { Network } from '../transport/network.ts';
import type { ConsensusHost } from './host.ts';

/** If no majority is connected by then, the normal election timeout applies. */
const CONNECT_TIMEOUT_MS = 5_000;
const REMAINING_TICKS = 2;

export class ElectionTickAdvance {
  readonly #node: RawNode;
  readonly #network: Network;
  readonly #electionTicks: number;
  readonly #untilMs: number;
  #done = false;

  constructor({ env, network, config }: ConsensusHost, node: RawNode) {
    this.#node = node;
    this.#network = network;
    this.#electionTicks = electionTicksOf(config);
    this.#untilMs = env.monotonicMs() + CONNECT_TIMEOUT_MS;
  }

  tick(nowMs: number): void {
    if (this.#done) return;
    const { id, role, leader, conf } = this.#node.status();
    if (role !== 'follower' || leader !== NONE || nowMs > this.#untilMs) {
      this.#done = true;
      return;
    }
    const connected = conf.voters.filter(
      (voter) => voter === id || this.#network.connectedSince(voter) !== null,
    );
    if (connected.length < 2 || 2 * connected.length <= conf.voters.length) return;
    this.#done = true;
    for (let tick = REMAINING_TICKS; tick < this.#electionTicks; tick++) this.#node.tick();
  }
}
