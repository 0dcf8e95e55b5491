/**
 * The leader's part of the registry: it runs the health checks and keeps the derived records (health, gRPC
 * endpoint, DNS) in step with the registrations.
 *
 * Each pass compares the store with what it should hold, so a new leader needs no hand-over. The records of
 * an instance change in one transaction, which requires that none of its keys changed since they were read.
 * A deposed leader therefore cannot revive a removed instance or overwrite what its successor wrote.
 */
import { ClientError, checkTarget, compare, op, serviceKey } from '@quorate/client/internal';
import { hostPort, type Instance, type RecipeClient } from '@quorate/client/recipes';
import type { Zone } from '../config/registry.ts';
import { type Env, sleep } from '../env.ts';
import { Checks, type Probe } from './checks.ts';
import { isExposed, keyOfName, recordOf } from './skydns.ts';
import { PREFIXES, readStoredState, type StoredState } from './stored-state.ts';

/** Lets changes accumulate, since a pass reads the whole registry. */
const PAUSE_MS = 100;
const RETRY_MS = 1_000;
const RESYNC_MS = 60_000;
/** Instances per turn of the event loop. */
const BATCH_SIZE = 128;

type Records = StoredState['records'];
/** The value that each key should have; null if it should not exist. */
type Wanted = Map<string, string | null>;

export class Reconciler {
  readonly #client: RecipeClient;
  readonly #env: Env;
  readonly #zone: Zone;
  readonly #checks: Checks;
  /** Aborted to start the next pass. */
  #wake = new AbortController();
  readonly #stop = new AbortController();

  constructor(client: RecipeClient, env: Env, zone: Zone, probe: Probe) {
    this.#client = client;
    this.#env = env;
    this.#zone = zone;
    this.#checks = new Checks(env, probe, () => this.#wake.abort());
  }

  /** Runs until `stop`. Never rejects. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      this.#wake = new AbortController();
      try {
        await this.#waitForChange(await this.#pass());
        await sleep(this.#env, PAUSE_MS, this.#stop.signal);
      } catch (error) {
        if (this.#isStopped || (error instanceof ClientError && error.code === 'SERVER_STOPPED')) return;
        this.#env.log.log('warn', 'updating the service registry failed; retrying', { error });
        await sleep(this.#env, RETRY_MS, this.#stop.signal);
      }
    }
  }

  stop(): void {
    this.#stop.abort();
    this.#checks.assign([]);
    this.#wake.abort();
  }

  get #isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  async #waitForChange(revision: number): Promise<void> {
    const { signal } = this.#wake;
    try {
      await Promise.race(
        PREFIXES.map((range) => this.#client.waitForChange(range, revision, RESYNC_MS, signal)),
      );
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.#wake.abort();
    }
  }

  /** @returns the revision that was reconciled */
  async #pass(): Promise<number> {
    const stored = await readStoredState(this.#client.kv);
    const { revision, instances, records } = stored;
    // Those that no instance accounts for are deleted below.
    const orphans = new Set(stored.derived);
    const errors = await this.#inBatches(instances, async (instance) => {
      const { name, id } = instance;
      const wanted = this.#derive(instance, stored);
      for (const key of wanted.keys()) orphans.delete(key);
      await this.#write(wanted, [serviceKey(name, 'instances', id), serviceKey(name, 'health', id)], records);
    });
    if (!this.#isStopped) this.#checks.assign(instances);
    const more = await this.#inBatches([...orphans], (key) =>
      this.#write(new Map([[key, null]]), [], records),
    );
    if (errors.length + more.length > 0) throw errors[0] ?? more[0];
    return revision;
  }

  #derive(instance: Instance, { records, derived }: StoredState): Wanted {
    const { name, id, address, port, check, revision } = instance;
    const { status, reason } = this.#checks.resultOf(instance) ?? instance;
    const target = checkTarget(instance);
    const hasResult = check !== undefined && status !== 'pending';
    const isPassing = status === 'passing';
    const wanted: Wanted = new Map([
      [
        serviceKey(name, 'health', id),
        hasResult ? JSON.stringify({ revision, target, status, reason }) : null,
      ],
      [
        serviceKey(name, 'endpoints', id),
        isPassing ? JSON.stringify({ Op: 0, Addr: hostPort(address, port) }) : null,
      ],
    ]);
    const dnsKey = keyOfName(`${id}.${name}.${this.#zone.domain}`);
    if (!records.has(dnsKey) || derived.has(dnsKey))
      wanted.set(dnsKey, isPassing && isExposed(this.#zone, name) ? recordOf(instance) : null);
    return wanted;
  }

  /** A failed comparison needs no handling: the change that caused it starts another pass. */
  async #write(wanted: Wanted, sources: readonly string[], records: Records): Promise<void> {
    const changes = [...wanted].filter(([key, value]) => value !== (records.get(key)?.text ?? null));
    if (changes.length === 0) return;
    const guarded = [...sources, ...changes.map(([key]) => key)];
    await this.#client.kv
      .txn()
      .if(...guarded.map((key) => compare.modRevision(key, '=', records.get(key)?.modRevision ?? 0)))
      .do(...changes.map(([key, value]) => (value === null ? op.delete(key) : op.put(key, value))))
      .commit();
  }

  /** Continues after errors, so that deletions still happen while a full database refuses puts. */
  async #inBatches<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<unknown[]> {
    const errors: unknown[] = [];
    for (let at = 0; at < items.length && !this.#isStopped; at += BATCH_SIZE) {
      const batch = items.slice(at, at + BATCH_SIZE);
      await Promise.all(batch.map((item) => work(item).catch((error: unknown) => errors.push(error))));
      await new Promise<void>((resolve) => this.#env.afterPoll(resolve));
    }
    return errors;
  }
}
