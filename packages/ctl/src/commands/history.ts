/** history: the versions of a key, or of all keys under a prefix, that the store still has, oldest first. */
import { type Origin, prefix } from '@quorate/client/core';
import type { Run } from '../command.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { displayLine, displayLines } from '../output/display.ts';
import type { Json } from '../output/json.ts';
import { Listing } from '../output/listing.ts';
import { hex } from '../text/go-values.ts';
import { encodeRaw } from '../text/raw-text.ts';

export const history: Run = async (context, { args, flags }) => {
  const isPrefix = flags.bool('prefix');
  if (args.length !== 1 || (args[0] === '' && !isPrefix)) throw badArgs('history takes one key');
  const key = encodeRaw(args[0]!);
  await using listing = new Listing(context);
  const onCompacted = (revision: number): void =>
    context.io.stderr(`The history before revision ${revision} has been compacted.\n`);
  let [isFound, hasOrigin] = [false, false];
  const versions = (await context.client()).inspect.versions(isPrefix ? prefix(key) : key, { onCompacted });
  for await (const { type, kv, origin } of versions) {
    isFound = true;
    hasOrigin ||= origin !== null;
    const { modRevision: revision, version, value } = kv;
    const [made, madeFields] = origin === null ? ['', {}] : [describe(origin), fieldsOf(origin)];
    const [name, keyField] = isPrefix ? [`${displayLine(kv.key)} `, { key: kv.key }] : ['', {}];
    if (type === 'delete') {
      await listing.add(
        { revision, ...keyField, type, ...madeFields },
        (paint) => `${paint('red', `revision ${revision}: ${name}deleted`)}${made}\n`,
      );
      continue;
    }
    const lease = kv.lease === 0n ? null : hex(kv.lease, 16);
    const title = `revision ${revision}: ${name}version ${version}${lease === null ? '' : `, lease ${lease}`}`;
    await listing.add(
      { revision, ...keyField, type, version, ...(lease !== null && { lease }), ...madeFields, value },
      (paint) => `${[paint('cyan', title) + made, ...displayLines(value)].join('\n    ')}\n`,
    );
  }
  if (!isFound) throw new CommandError(ExitCode.ERROR, `${displayLine(key)} has no history`);
  if (!hasOrigin)
    context.io.stderr('The server has no times or authors for these revisions. etcd keeps none.\n');
};

function describe({ time, user, address, expiredLease }: Origin): string {
  const parts = [`, at ${time.toISOString()}`];
  if (user !== '') parts.push(`by ${displayLine(encodeRaw(user))}`);
  if (address !== '') parts.push(`from ${displayLine(encodeRaw(address))}`);
  if (expiredLease !== 0n) parts.push(`when lease ${hex(expiredLease, 16)} expired`);
  return parts.join(' ');
}

function fieldsOf({ time, user, address, expiredLease }: Origin): Record<string, Json> {
  return {
    time: time.toISOString(),
    ...(user !== '' && { user }),
    ...(address !== '' && { address }),
    ...(expiredLease !== 0n && { expiredLease: hex(expiredLease, 16) }),
  };
}
