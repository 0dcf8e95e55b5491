/** export: writes the keys under a prefix, as of one revision, in the format of `export-file.ts`. */
import { prefix, rangePages } from '@quorate/client/core';
import type { Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { hex } from '../go-values.ts';
import { countOf } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { Progress } from '../output/terminal.ts';
import { encodeRaw } from '../raw-text.ts';

export const exportKeys: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs("export takes one prefix; '' stands for all keys");
  const { key, end: rangeEnd } = prefix(encodeRaw(args[0]!));
  const client = await context.client();
  await using listing = new Listing(context, 'json-text');
  using progress = new Progress(context.io, 'Exporting', { besideOutput: true });
  let done = 0;
  for await (const { kvs, count } of rangePages(client, { key, rangeEnd, revision: flags.int('rev') })) {
    const leases = new Set(kvs.map(({ lease }) => lease).filter((lease) => lease !== 0n));
    const ttls = new Map<bigint, number>();
    for (const lease of leases) {
      // The keys of a lease that has ended since that revision get the shortest life there is.
      ttls.set(lease, Math.max(1, (await client.lease.timeToLive(lease)).remainingSec));
    }
    for (const { key, value, lease } of kvs)
      await listing.add({
        key,
        value,
        ...(lease !== 0n && { lease: hex(lease, 16), ttlSec: ttls.get(lease)! }),
      });
    const total = done + Number(count);
    done += kvs.length;
    progress.update(countOf(done, 'key'), done, total);
  }
};
