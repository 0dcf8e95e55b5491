/** Warns of clocks that differ between members, and of a cluster left with an even number of voters. */

import type { Timer } from '../env.ts';
import type { MeasuredMember } from '../member/views.ts';
import { formatId } from '../membership/ids.ts';
import type { MetricsSink, MetricsSource } from '../telemetry/metrics-source.ts';

/** The response is the wall clock in milliseconds, as a big-endian double. */
const CLOCK_METHOD = 'clock';
const FIRST_CHECK_MS = 5000;
const CHECK_INTERVAL_MS = 30_000;
const CALL_TIMEOUT_MS = 5000;
const MAX_CLOCK_OFFSET_MS = 1000;
/** A cluster passes through even sizes while members are added or replaced. Five minutes are allowed. */
const EVEN_CHECKS_BEFORE_WARNING = 10;

type Monitored = Pick<MeasuredMember, 'env' | 'network' | 'memberId' | 'members' | 'log'>;

export class ClusterMonitor implements MetricsSource {
  readonly #member: Monitored;
  readonly #offsetsMs = new Map<bigint, number>();
  #timer: Timer;
  #evenChecks = 0;

  constructor(member: Monitored) {
    this.#member = member;
    member.network.onCall(CLOCK_METHOD, (_from, _request, done) => {
      const response = Buffer.alloc(8);
      response.writeDoubleBE(member.env.wallMs());
      done(null, response);
    });
    this.#timer = member.env.setTimer(FIRST_CHECK_MS, () => this.#check());
  }

  stop(): void {
    this.#timer.cancel();
  }

  collect(sink: MetricsSink): void {
    const members = this.#member.members();
    const voters = this.#voters();
    sink.value('quorate_cluster_members', voters, { role: 'voter' });
    sink.value('quorate_cluster_members', members.length - voters, { role: 'learner' });
    for (const { id } of members) {
      const offsetMs = this.#offsetsMs.get(id);
      if (offsetMs === undefined) continue;
      sink.value('quorate_peer_clock_offset_seconds', offsetMs / 1000, { To: formatId(id) });
    }
  }

  #voters(): number {
    return this.#member.members().filter(({ isLearner }) => !isLearner).length;
  }

  #check(): void {
    const member = this.#member;
    this.#timer = member.env.setTimer(CHECK_INTERVAL_MS, () => this.#check());
    for (const { id } of member.members()) if (id !== member.memberId) this.#compareClock(id);
    const voters = this.#voters();
    this.#evenChecks = voters > 0 && voters % 2 === 0 ? this.#evenChecks + 1 : 0;
    if (this.#evenChecks !== EVEN_CHECKS_BEFORE_WARNING) return;
    const hint = `add or remove one: ${voters} voters tolerate no more failures than ${voters - 1}`;
    member.log('warn', 'the cluster has an even number of voters', { voters, hint });
  }

  #compareClock(peer: bigint): void {
    const { env, network } = this.#member;
    const sentMs = env.monotonicMs();
    network.call(peer, CLOCK_METHOD, new Uint8Array(), CALL_TIMEOUT_MS, (_error, response) => {
      this.#offsetsMs.delete(peer);
      const peerMs = response?.length === 8 ? Buffer.from(response).readDoubleBE() : Number.NaN;
      if (!Number.isFinite(peerMs)) return;
      // The peer read its clock at some point during the call. Only the distance from that interval counts,
      // so that a slow network is never mistaken for a wrong clock.
      const latestMs = env.wallMs();
      const earliestMs = latestMs - (env.monotonicMs() - sentMs);
      const offsetMs = peerMs - Math.min(Math.max(peerMs, earliestMs), latestMs);
      this.#offsetsMs.set(peer, offsetMs);
      if (Math.abs(offsetMs) <= MAX_CLOCK_OFFSET_MS) return;
      this.#member.log('warn', 'the clock of another member differs', {
        peer: formatId(peer),
        'offset-ms': Math.round(offsetMs),
        hint: 'run NTP on every member: certificates, tokens and timestamps depend on the clock',
      });
    });
  }
}
