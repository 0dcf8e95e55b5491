import { equalBytes } from '../base/bytes.ts';
import { ClientError } from '../base/errors.ts';
import type { KeyValue } from '../base/response.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';
import { compare, type Op, op } from '../kv/txn.ts';
import { discard } from '../recipes/client.ts';
import { type ExportedKey, leaseName } from './export-format.ts';

export interface ImportStep {
  readonly change: 'added' | 'changed' | 'unchanged';
  readonly stored: KeyValue | null;
  readonly wanted: ExportedKey;
}

/** About what a transaction takes for each key, besides the value and twice the key. */
const STEP_BYTES = 32;

/** One import, which may take many batches. */
export class Importer {
  readonly #client: RootKeyspace;
  readonly #leases: NewLeases;
  /** The size of the largest batch that has passed `checkSize`. */
  #acceptedBytes = 0;

  constructor(client: RootKeyspace) {
    this.#client = client;
    this.#leases = new NewLeases(client);
  }

  /** Compares a batch with the store, and writes nothing. */
  async plan(batch: readonly ExportedKey[]): Promise<ImportStep[]> {
    const found = await readStored(this.#client, batch);
    return batch.map((wanted, at) => {
      const stored = found[at] ?? null;
      return { change: changeOf(stored, wanted), stored, wanted };
    });
  }

  /**
   * Sends the changes under a condition that never holds, unless a larger batch has passed already.
   * @throws ClientError REQUEST_TOO_LARGE or MESSAGE_TOO_LARGE, as `write` would
   */
  async checkSize(changes: readonly ImportStep[]): Promise<void> {
    const keys = changes.map(({ wanted }) => wanted);
    const bytes = keys.reduce((sum, { key, value }) => sum + 2 * key.length + value.length + STEP_BYTES, 0);
    if (bytes <= this.#acceptedBytes) return;
    await this.#client.kv
      .txn()
      .if(...keys.map(({ key }) => compare.modRevision(key, '=', Number.MAX_SAFE_INTEGER)))
      .do(...keys.map(({ key, value }) => op.put(key, value)))
      .commit();
    this.#acceptedBytes = bytes;
  }

  /**
   * Carries out the plan of one batch, in one transaction. If that is refused, no new lease is left.
   * @param options.ifUnchanged writes nothing if one of the keys has changed since the plan
   * @returns false in that case
   */
  async write(steps: readonly ImportStep[], options: { ifUnchanged?: boolean } = {}): Promise<boolean> {
    const changes = steps.filter(({ change }) => change !== 'unchanged');
    if (changes.length === 0) return true;
    let mayBeWritten = false;
    try {
      mayBeWritten = await this.#commit(changes, options.ifUnchanged ? changes : []);
      return mayBeWritten;
    } catch (error) {
      mayBeWritten = error instanceof ClientError && error.outcomeUnknown;
      throw error;
    } finally {
      await this.#leases.endBatch(mayBeWritten);
    }
  }

  async #commit(changes: readonly ImportStep[], guarded: readonly ImportStep[]): Promise<boolean> {
    const puts: Op[] = [];
    for (const { stored, wanted } of changes)
      puts.push(op.put(wanted.key, wanted.value, { lease: await this.#leases.idFor(stored, wanted) }));
    const { succeeded } = await this.#client.kv
      .txn()
      .if(
        ...guarded.map(({ stored, wanted }) =>
          compare.modRevision(wanted.key, '=', stored?.modRevision ?? 0),
        ),
      )
      .do(...puts)
      .commit();
    return succeeded;
  }
}

async function readStored(
  client: RootKeyspace,
  batch: readonly ExportedKey[],
): Promise<(KeyValue | undefined)[]> {
  const { responses } = await client.kv
    .txn()
    .do(...batch.map(({ key }) => op.get(key)))
    .commit();
  return responses.map((response) => (response.kind === 'range' ? response.kvs[0] : undefined));
}

function changeOf(stored: KeyValue | null, wanted: ExportedKey): ImportStep['change'] {
  if (stored === null) return 'added';
  return hasLeaseOf(stored, wanted) && equalBytes(stored.value, wanted.value) ? 'unchanged' : 'changed';
}

function hasLeaseOf(stored: KeyValue, wanted: ExportedKey): boolean {
  return (stored.lease === 0n ? undefined : leaseName(stored.lease)) === wanted.lease?.name;
}

/** Grants a lease for each one that the file names, so that a key that expires stays one. */
class NewLeases {
  readonly #client: RootKeyspace;
  readonly #granted = new Map<string, { readonly id: bigint; readonly usableUntilMs: number }>();
  /** The names of those that were granted for the present batch. */
  #fresh: string[] = [];

  constructor(client: RootKeyspace) {
    this.#client = client;
  }

  async idFor(stored: KeyValue | null, wanted: ExportedKey): Promise<bigint> {
    // Its owner may be renewing that lease, and would not renew a new one.
    if (stored !== null && hasLeaseOf(stored, wanted)) return stored.lease;
    const { lease } = wanted;
    if (lease === null) return 0n;
    const known = this.#granted.get(lease.name);
    if (known !== undefined && this.#client.rpc.clock.monotonicMs() < known.usableUntilMs) return known.id;
    const { id, ttlSec } = await this.#client.lease.grant(lease.ttlSec);
    // A long import may outlast the lease, so later keys get another one after half of its life.
    this.#granted.set(lease.name, { id, usableUntilMs: this.#client.rpc.clock.monotonicMs() + ttlSec * 500 });
    this.#fresh.push(lease.name);
    return id;
  }

  async endBatch(mayBeWritten: boolean): Promise<void> {
    for (const name of new Set(mayBeWritten ? [] : this.#fresh)) {
      await discard(this.#client, this.#granted.get(name)!.id);
      this.#granted.delete(name);
    }
    this.#fresh = [];
  }
}
