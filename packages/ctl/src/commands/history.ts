/** history: the versions of a key that the store still has, oldest first. */
import { type Client, WatchCanceledError, type WatchEvent } from '@quorate/client/core';
import type { Run } from '../command.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { hex } from '../go-values.ts';
import { displayLine, displayLines } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import { encodeRaw } from '../raw-text.ts';

type Version = Pick<WatchEvent, 'type' | 'kv'>;

/** A server ignores a request for progress while the watch is behind, so it is repeated. */
const ASK_EVERY_MS = 50;

export const history: Run = async (context, { args }) => {
  if (args.length !== 1 || args[0] === '') throw badArgs('history takes one key');
  const key = encodeRaw(args[0]!);
  await using listing = new Listing(context);
  const onCompacted = (revision: number): void =>
    context.io.stderr(`The history before revision ${revision} has been compacted.\n`);
  let isFound = false;
  for await (const { type, kv } of versions(await context.client(), key, onCompacted)) {
    isFound = true;
    const { modRevision: revision, version, value } = kv;
    if (type === 'delete') {
      await listing.add({ revision, type }, (paint) => `${paint('red', `revision ${revision}: deleted`)}\n`);
      continue;
    }
    const lease = kv.lease === 0n ? null : hex(kv.lease, 16);
    const title = `revision ${revision}: version ${version}${lease === null ? '' : `, lease ${lease}`}`;
    await listing.add(
      { revision, type, version, ...(lease !== null && { lease }), value },
      (paint) => `${[paint('cyan', title), ...displayLines(value)].join('\n    ')}\n`,
    );
  }
  if (!isFound) throw new CommandError(ExitCode.ERROR, `${displayLine(key)} has no history`);
};

/** Replays a watch, because reads alone cannot tell what came before a deletion. */
async function* versions(
  client: Client,
  key: Uint8Array,
  onCompacted: (revision: number) => void,
): AsyncGenerator<Version, void, void> {
  const { header, kvs } = await client.kv.range(key, { keysOnly: true });
  const lastRevision = kvs[0]?.modRevision ?? header.revision;
  const asking = setInterval(() => client.requestWatchProgress(), ASK_EVERY_MS);
  let seenRevision = 0;
  try {
    for (let startRevision = 1; seenRevision < lastRevision;) {
      try {
        for await (const { header, events } of client.watch(key, { startRevision })) {
          yield* events.filter(({ kv }) => kv.modRevision > seenRevision && kv.modRevision <= lastRevision);
          seenRevision = events.at(-1)?.kv.modRevision ?? header.revision;
          if (seenRevision >= lastRevision) break;
        }
      } catch (error) {
        if (!(error instanceof WatchCanceledError) || error.compactRevision <= startRevision) throw error;
        startRevision = error.compactRevision;
        onCompacted(startRevision);
        // A compaction keeps the version that was current, although no watch can replay it.
        const kv = await client.kv.get(key, { revision: startRevision });
        if (kv !== null && kv.modRevision > seenRevision) yield { type: 'put', kv };
        seenRevision = kv === null ? startRevision - 1 : startRevision;
      }
    }
  } finally {
    clearInterval(asking);
  }
}
