/** du: what the keys under a prefix take up. */
import type { Space, Usage } from '@quorate/client/core';
import type { Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { displayLine, grouped } from '../output/display.ts';
import type { Json } from '../output/json.ts';
import { Listing } from '../output/listing.ts';
import { drawColumns } from '../output/table.ts';
import type { Paint } from '../output/terminal.ts';
import { formatBytes } from '../text/go-values.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { positive, separatorOf } from './browse.ts';

export const du: Run = async (context, line) => {
  if (line.args.length > 1) throw badArgs('du takes one prefix');
  const options = { separator: separatorOf(line), limit: positive(line, 'limit') };
  await using listing = new Listing(context);
  const client = await context.quickClient();
  // Adding up a large store can take arbitrarily long, but a server that cannot be reached should not.
  const isUnlimited = !context.globals.has('command-timeout');
  if (isUnlimited) await client.cluster.memberList({ serializable: true });
  const timeoutMs = isUnlimited ? Number.POSITIVE_INFINITY : context.timeoutMs;
  const usage = await client.inspect.usage(encodeRaw(line.args[0] ?? ''), { ...options, timeoutMs });
  await listing.add(recordOf(usage), (paint) => draw(usage, paint));
  if (usage.writers === null)
    context.io.stderr(
      'This server tells neither the size of its history nor who wrote it, as etcd does not.\n',
    );
};

function recordOf({ total, children, more, largestKeys, writers }: Usage): Json {
  const fieldsOf = ({ name, keys, liveBytes, historyBytes }: Space): Json => ({
    name,
    keys,
    liveBytes,
    historyBytes,
  });
  return {
    total: fieldsOf(total),
    children: children.map(fieldsOf),
    more,
    largestKeys: largestKeys.map(({ name, liveBytes }) => ({ name, liveBytes })),
    writers: writers?.map(fieldsOf) ?? null,
  };
}

function draw({ total, children, more, largestKeys, writers }: Usage, paint: Paint): string {
  const size = (bytes: number | null): string => (bytes === null ? '?' : formatBytes(BigInt(bytes)));
  const row = (space: Space, name = displayLine(space.name)): string[] => [
    grouped(space.keys),
    size(space.liveBytes),
    size(space.historyBytes),
    name,
  ];
  const rest = (field: 'keys' | 'liveBytes' | 'historyBytes'): number =>
    children.reduce((left, child) => left - (child[field] ?? 0), total[field] ?? 0);
  const historyBytes = total.historyBytes === null ? null : rest('historyBytes');
  const others = { name: total.name, keys: rest('keys'), liveBytes: rest('liveBytes'), historyBytes };
  const header = ['KEYS', 'LIVE', 'HISTORY'];
  const rows = [
    ...children.map((child) => row(child)),
    ...(more ? [row(others, '(others)')] : []),
    row(total, '(total)'),
  ];
  const parts = [drawColumns([...header, 'PATH'], rows, paint)];
  if (writers?.some(({ name }) => name.length > 0)) {
    const byWriter = writers.map((writer) => row(writer, displayLine(writer.name) || '(no user)'));
    parts.push(drawColumns([...header, 'WRITTEN BY'], byWriter, paint));
  }
  if (largestKeys.length > 0) {
    const byKey = largestKeys.map(({ name, liveBytes }) => [size(liveBytes), displayLine(name)]);
    parts.push(drawColumns(['LIVE', 'LARGEST KEYS'], byKey, paint));
  }
  return parts.join('\n');
}
