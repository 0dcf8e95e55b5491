/** top: who calls the cluster, and for what. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Activity, isUnsupported, type Top, toBytes } from '@quorate/client/core';
import { metricSeries } from '@quorate/client/tools';
import type { Run } from '../command.ts';
import { readMetrics } from '../connection/metrics.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';
import { displayLine, grouped } from '../output/display.ts';
import type { Json } from '../output/json.ts';
import { Listing } from '../output/listing.ts';
import { drawColumns } from '../output/table.ts';
import { clearScreen, type Paint } from '../output/terminal.ts';
import { formatBytes, formatDuration } from '../text/go-values.ts';
import { positive, separatorOf } from './browse.ts';

/** Each list, its heading, and what stands for an empty name. */
const LISTS = [
  ['users', 'USER', '(no user)'],
  ['clients', 'CLIENT', '(unknown)'],
  ['methods', 'METHOD', ''],
  ['prefixes', 'PREFIX', '(no folder)'],
  ['keys', 'KEY', '""'],
] as const;

/** What a server does not tell is null. */
type Row = Pick<Activity, 'name' | 'calls' | 'errors'> & { readonly [Field in Measured]: number | null };
type Measured = 'requestBytes' | 'responseBytes' | 'timeMs' | 'watches' | 'watchLag';
type Frame = Pick<Top, 'durationMs' | 'missingMembers'> & { readonly total: Row } & {
  readonly [List in (typeof LISTS)[number][0]]: readonly Row[] | null;
};

export const top: Run = async (context, line) => {
  const { args, flags } = line;
  if (args.length > 0) throw badArgs('top takes no arguments');
  const durationMs = Math.round(flags.durationMs('interval'));
  if (durationMs < 1 || durationMs > 60_000) throw badArgs('--interval must be from 1ms to 1m');
  const options = { durationMs, limit: positive(line, 'limit'), depth: positive(line, 'depth') };
  const separator = separatorOf(line);
  const client = await context.client();
  using interrupt = interruption(context);
  const { signal } = interrupt;
  let hasTop = true;
  async function measure(): Promise<Frame> {
    try {
      if (hasTop) return await client.inspect.top({ ...options, separator, signal });
    } catch (error) {
      if (!isUnsupported(error)) throw error;
      hasTop = false;
      context.io.stderr(
        'This server counts calls only by method, as etcd does. These are those of the endpoints.\n',
      );
    }
    return await fromMetrics(context, durationMs, options.limit, signal);
  }
  try {
    do {
      await using listing = new Listing(context);
      const frame = await measure();
      const start = flags.bool('once') ? '' : (clearScreen(context.io) ?? '\n');
      await listing.add(recordOf(frame), (paint) => start + draw(frame, paint));
    } while (!flags.bool('once'));
  } catch (error) {
    if (!signal.aborted) throw error;
  }
};

/** Compares the counters of each endpoint's `/metrics` before and after the interval. */
async function fromMetrics(
  context: Context,
  durationMs: number,
  limit: number,
  signal: AbortSignal,
): Promise<Frame> {
  const endpoints = await context.endpoints();
  const { tls } = await context.connectOptions(endpoints);
  const scrapeAll = (): Promise<string[]> =>
    Promise.all(endpoints.map((endpoint) => readMetrics(endpoint, tls)));
  const before = await scrapeAll();
  await sleep(durationMs, undefined, { signal });
  const after = await scrapeAll();
  const missingMembers = endpoints.filter((_, at) => before[at] === '' || after[at] === '');
  if (missingMembers.length === endpoints.length)
    throw new CommandError(ExitCode.ERROR, 'no endpoint serves /metrics');
  const unknown = { requestBytes: null, responseBytes: null, timeMs: null, watches: null, watchLag: null };
  const newRow = (name: string) => ({ name: toBytes(name), calls: 0, errors: 0, ...unknown });
  const [total, byMethod] = [newRow(''), new Map<string, ReturnType<typeof newRow>>()];
  const count = (text: string, sign: number): void => {
    for (const { labels, value } of metricSeries(text, 'grpc_server_handled_total')) {
      const name = `${labels.grpc_service?.split('.').at(-1)}/${labels.grpc_method}`;
      for (const row of [total, byMethod.getOrInsertComputed(name, newRow)]) {
        row.calls += sign * value;
        if (labels.grpc_code !== 'OK') row.errors += sign * value;
      }
    }
  };
  for (const [at, endpoint] of endpoints.entries()) {
    if (missingMembers.includes(endpoint)) continue;
    count(before[at]!, -1);
    count(after[at]!, 1);
  }
  const methods = [...byMethod.values()].filter(({ calls }) => calls > 0).sort((a, b) => b.calls - a.calls);
  const lists = { users: null, clients: null, methods: methods.slice(0, limit), prefixes: null, keys: null };
  return { durationMs, total, ...lists, missingMembers };
}

function recordOf(frame: Frame): Json {
  const lists = LISTS.map(([list]) => [list, frame[list]?.map((row) => ({ ...row })) ?? null]);
  const { name: _, ...total } = frame.total;
  return {
    durationMs: frame.durationMs,
    total,
    ...Object.fromEntries(lists),
    missingMembers: frame.missingMembers,
  };
}

function draw(frame: Frame, paint: Paint): string {
  const perSecond = (count: number): number => (1_000 * count) / frame.durationMs;
  const rate = (count: number): string =>
    perSecond(count) < 10
      ? String(Number(perSecond(count).toPrecision(2)))
      : grouped(Math.round(perSecond(count)));
  const flow = (bytes: number | null): string =>
    bytes === null ? '?' : formatBytes(BigInt(Math.round(perSecond(bytes))));
  const cells = (row: Row, name: string): string[] => [
    rate(row.calls),
    rate(row.errors),
    flow(row.requestBytes),
    flow(row.responseBytes),
    row.timeMs === null ? '?' : row.calls === 0 ? '-' : `${(row.timeMs / row.calls).toFixed(1)} ms`,
    ...[row.watches, row.watchLag].map((count) => (count === null ? '?' : grouped(count))),
    name,
  ];
  const titles = ['CALLS/S', 'ERRORS/S', 'IN/S', 'OUT/S', 'MEAN TIME', 'WATCHES', 'LAG'];
  const parts = [
    drawColumns(
      [...titles, ''],
      [cells(frame.total, `(all, in ${formatDuration(frame.durationMs)})`)],
      paint,
    ),
  ];
  for (const [list, title, unnamed] of LISTS) {
    const rows = (frame[list] ?? []).map((row) => cells(row, displayLine(row.name) || unnamed));
    if (rows.length > 0) parts.push(drawColumns([...titles, title], rows, paint));
  }
  const missing = frame.missingMembers.map((name) => displayLine(toBytes(name)));
  if (missing.length > 0) parts.push(`${paint('red', `No answer from ${missing.join(', ')}.`)}\n`);
  return parts.join('\n');
}
