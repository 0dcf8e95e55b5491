/**
 * A simulated operator who keeps changing tight quotas over the clients' keys. Whenever a member has applied
 * something, its usage must equal a count of its keys, and all that it knows of quotas must equal what other
 * members knew at that index.
 */
import { services } from '@quorate/proto';
import type { Member } from '@quorate/server';
import { Random } from '../sim/random.ts';
import type { Simulation } from './simulation.ts';

const { QuotaSet, QuotaDelete } = services['quoratepb.Quorate'];
/** They are nested, and leave out the keys with which a run's end probes the members. */
const PREFIXES = ['k', 'k', 'k0', 'k1'];
const CHANGE_EVERY_MS = 700;
const TIMEOUT_MS = 2_500;
const EVERY_QUOTA = new Uint8Array(0);

export class QuotaOperator {
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #checkedIndexes = new WeakMap<Member, number>();
  /** What the first member to be checked at each index had. */
  readonly #rows = new Map<number, string>();

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.#random = new Random(simulation.plan.seed, 'quotas');
  }

  start(): void {
    const simulation = this.#simulation;
    simulation.env.setTimer(this.#random.int(2 * CHANGE_EVERY_MS), () => {
      if (simulation.healed) return;
      const [path, request] = this.#draw();
      const machine = this.#random.pick(simulation.reachable());
      simulation.connections.call(machine, path, request, TIMEOUT_MS, ({ status }) => {
        if (status === 'ok') simulation.count('quotas changed');
      });
      this.start();
    });
  }

  check(name: string, member: Member): void {
    const { invariants } = this.#simulation;
    const { store, quotas, appliedIndex } = member;
    // The store is briefly ahead while a snapshot is being installed.
    if (member.ended || store.appliedIndex !== appliedIndex) return;
    if (this.#checkedIndexes.get(member) === appliedIndex) return;
    this.#checkedIndexes.set(member, appliedIndex);
    const all = quotas.within(EVERY_QUOTA);
    for (const { prefix, keys, bytes } of all) {
      const end = Buffer.concat([prefix, Buffer.of(0xff)]);
      const { records } = store.rangeSync({ key: prefix, end, revision: 0, limit: 0 });
      const counted = records.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      if (keys === records.length && bytes === counted) continue;
      const detail = `${keys} keys and ${bytes} bytes, but has ${records.length} and ${counted}`;
      throw invariants.broken(
        'quotas count exactly',
        `${name} counts under ${Buffer.from(prefix)} ${detail}`,
      );
    }
    const rows = all.map(({ key, row }) => Buffer.concat([key, row]).toString('hex')).join(' ');
    if (this.#rows.getOrInsert(appliedIndex, rows) !== rows)
      throw invariants.broken('same quotas everywhere', `${name} differs at index ${appliedIndex}`);
  }

  #draw(): [path: string, request: Uint8Array] {
    const random = this.#random;
    const prefix = Buffer.from(random.pick(PREFIXES));
    if (random.chance(0.2)) return [QuotaDelete.path, QuotaDelete.request.encode({ prefix })];
    const maxBytes = random.pick([0, 30, 2_000]);
    const bounds = { maxKeys: random.between(1, 4), maxBytes, maxTotalBytes: random.pick([0, 5_000]) };
    return [QuotaSet.path, QuotaSet.request.encode({ prefix, ...bounds })];
  }
}
