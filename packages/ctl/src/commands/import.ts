/** import: writes the keys of a file that `export` made. Keys that the file lacks are left alone. */
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtempDisposable, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Client, type KeyValue, type Op, op } from '@quorate/client/core';
import { limits } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import { type ExportedKey, readExportFile } from '../export-file.ts';
import { hex } from '../go-values.ts';
import { countOf, displayLine } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { Progress } from '../output/terminal.ts';
import { listChange } from './diff.ts';

export const importKeys: Run = async (context, { args, flags }) => {
  const [path] = args;
  if (path === undefined || args.length !== 1) throw badArgs('import takes one file; - is standard input');
  const maxOps = Number(flags.int('max-txn-ops'));
  if (maxOps < 1) throw badArgs('--max-txn-ops must be at least 1');
  const options = { name: path === '-' ? 'standard input' : path, maxOps, isDryRun: flags.bool('dry-run') };
  if (path !== '-' && (await stat(path)).isFile()) return importFile(context, path, options);
  // The file is read twice, which a pipe does not allow.
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quoratectl-'));
  const copy = join(folder.path, 'import');
  await pipeline(path === '-' ? context.io.stdin : createReadStream(path), createWriteStream(copy));
  await importFile(context, copy, options);
};

interface ImportOptions {
  readonly name: string;
  readonly maxOps: number;
  readonly isDryRun: boolean;
}

async function importFile(context: Context, path: string, options: ImportOptions): Promise<void> {
  const { name, maxOps, isDryRun } = options;
  await using listing = new Listing(context);
  using progress = new Progress(context.io, 'Importing', { besideOutput: isDryRun });
  // All of the file is checked first, so that a bad line leaves the store as it was.
  let total = 0;
  for await (const _ of readExportFile(path, name)) total++;
  const client = await context.client();
  const leases = new NewLeases(client);
  const counts = { added: 0, changed: 0, unchanged: 0 };
  let done = 0;
  for await (const batch of batches(readExportFile(path, name), maxOps)) {
    try {
      const stored = await readStored(client, batch);
      const puts: Op[] = [];
      for (const [at, wanted] of batch.entries()) {
        const before = stored[at] ?? null;
        const change = changeOf(before, wanted);
        counts[change]++;
        if (change === 'unchanged') continue;
        if (isDryRun) await listPlanned(listing, before, wanted);
        else puts.push(op.put(wanted.key, wanted.value, { lease: await leases.idFor(before, wanted) }));
      }
      if (puts.length > 0)
        await client.kv
          .txn()
          .do(...puts)
          .commit();
    } catch (error) {
      const where = `the import stopped at ${displayLine(batch[0]!.key)}, after ${done} of ${total} keys`;
      throw new CommandError(ExitCode.ERROR, `${callErrorText(error)} (${where}; it is safe to repeat)`, {
        cause: error,
      });
    }
    done += batch.length;
    progress.update(countOf(done, 'key'), done, total);
  }
  const { added, changed, unchanged } = counts;
  const summary = `${added} added, ${changed} changed, ${unchanged} unchanged`;
  await listing.add(counts, () => (isDryRun ? `Dry run: ${summary}\n` : `${summary}\n`));
}

/** Groups keys into what one transaction can write: limited in number and size, and no key twice. */
async function* batches(keys: AsyncIterable<ExportedKey>, maxOps: number): AsyncGenerator<ExportedKey[]> {
  const batch = new Map<string, ExportedKey>();
  let bytes = 0;
  for await (const exported of keys) {
    const name = Buffer.from(exported.key).toString('latin1');
    const size = exported.key.length + exported.value.length;
    const isFull = batch.size === maxOps || bytes + size > limits.maxRequestBytes / 2;
    if (batch.size > 0 && (isFull || batch.has(name))) {
      yield [...batch.values()];
      batch.clear();
      bytes = 0;
    }
    batch.set(name, exported);
    bytes += size;
  }
  if (batch.size > 0) yield [...batch.values()];
}

async function readStored(client: Client, batch: readonly ExportedKey[]): Promise<(KeyValue | undefined)[]> {
  const { responses } = await client.kv
    .txn()
    .do(...batch.map(({ key }) => op.get(key)))
    .commit();
  return responses.map((response) => (response.kind === 'range' ? response.kvs[0] : undefined));
}

function changeOf(stored: KeyValue | null, wanted: ExportedKey): 'added' | 'changed' | 'unchanged' {
  if (stored === null) return 'added';
  return hasLeaseOf(stored, wanted) && Buffer.compare(stored.value, wanted.value) === 0
    ? 'unchanged'
    : 'changed';
}

function hasLeaseOf(stored: KeyValue, wanted: ExportedKey): boolean {
  return (stored.lease === 0n ? undefined : hex(stored.lease, 16)) === wanted.lease?.name;
}

function listPlanned(listing: Listing, stored: KeyValue | null, { key, value }: ExportedKey): Promise<void> {
  if (stored === null || Buffer.compare(stored.value, value) !== 0)
    return listChange(listing, key, stored?.value ?? null, value);
  return listing.add(
    { change: 'lease', key },
    (paint) => `${paint('bold', `changed the lease of ${displayLine(key)}`)}\n`,
  );
}

/** Grants a lease for each one that the file names, so that a key that expires stays one. */
class NewLeases {
  readonly #client: Client;
  readonly #granted = new Map<string, { readonly id: bigint; readonly usableUntilMs: number }>();

  constructor(client: Client) {
    this.#client = client;
  }

  async idFor(stored: KeyValue | null, wanted: ExportedKey): Promise<bigint> {
    // Its owner may be renewing that lease, and would not renew a new one.
    if (stored !== null && hasLeaseOf(stored, wanted)) return stored.lease;
    const { lease } = wanted;
    if (lease === null) return 0n;
    const known = this.#granted.get(lease.name);
    if (known !== undefined && performance.now() < known.usableUntilMs) return known.id;
    const { id, ttlSec } = await this.#client.lease.grant(lease.ttlSec);
    // A long import may outlast the lease, so later keys get another one after half of its life.
    this.#granted.set(lease.name, { id, usableUntilMs: performance.now() + ttlSec * 500 });
    return id;
  }
}
