/** get, put, del and compaction. */

import { buffer } from 'node:stream/consumers';
import { type Client, rangePages } from '@quorate/client/core';
import { type Init, type RangeRequest, RangeResponse, services } from '@quorate/proto';
import { revisionAt, timeFlag } from '../args/at-time.ts';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { deleteReport, putReport } from '../output/kv.ts';
import { printRange } from '../output/range.ts';
import { parseInt64 } from '../text/go-values.ts';
import { deleteRequest, getRequest, putRequest, warnOn } from './kv-requests.ts';

const KV = services['etcdserverpb.KV'];

export const get: Run = async (context, { args, flags }) => {
  const request = getRequest(args, flags);
  const time = timeFlag(flags, 'at', 'rev');
  const writeOut = context.globals.string('write-out');
  if (flags.bool('count-only') && writeOut !== 'fields')
    throw badArgs('--count-only is only for `--write-out=fields`');
  const valueOnly = flags.bool('print-value-only');
  if (valueOnly && writeOut !== 'simple') throw badArgs('print-value-only is only for `--write-out=simple`');
  const client = await (flags.bool('stream') ? context.client() : context.quickClient());
  const then = time === null ? request : { ...request, revision: await revisionAt(client, time) };
  await printRange(context, await pagesOf(context, client, then, flags.bool('stream')), valueOnly);
};

async function pagesOf(
  context: Context,
  client: Client,
  request: Init<RangeRequest>,
  asStream: boolean,
): Promise<AsyncIterable<RangeResponse> | RangeResponse[]> {
  // Without a quorum's word, another member may not have reached the revision of the first page.
  const mayLag = request.serializable && (await context.endpoints()).length > 1;
  if (!asStream)
    return canPage(request) && !mayLag
      ? rangePages(client, request)
      : [await client.call(KV.Range, request, 'read')];
  // A stream's header comes last, but is printed first.
  const whole = RangeResponse.empty();
  for await (const { rangeResponse } of client.stream(KV.RangeStream, request, {
    timeoutMs: context.timeoutMs,
  })) {
    if (!rangeResponse) continue;
    for (const kv of rangeResponse.kvs) whole.kvs.push(kv);
    whole.header = rangeResponse.header ?? whole.header;
    whole.more = rangeResponse.more;
    whole.count = rangeResponse.count;
  }
  return [whole];
}

/** For another order or a filter, a server reads all of the range whatever the limit. */
function canPage(request: Init<RangeRequest>): boolean {
  const { sortOrder, sortTarget, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } =
    request;
  return ![sortOrder, sortTarget, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision].some(
    Boolean,
  );
}

export const put: Run = async (context, { args, flags }) => {
  if (flags.has('ttl') && flags.int('ttl') < 1n) throw badArgs('--ttl must be at least 1 second');
  if (flags.has('ttl') && (flags.has('lease') || flags.bool('ignore-lease')))
    throw badArgs('`--ttl` cannot be set with `--lease` or `--ignore-lease`, choose one');
  const request = await putRequest(args, flags, () => buffer(context.io.stdin));
  const client = await context.quickClient();
  const lease = flags.has('ttl') ? (await client.lease.grant(Number(flags.int('ttl')))).id : request.lease;
  context.print(putReport(await client.call(KV.Put, { ...request, lease }, 'write')));
};

export const del: Run = async (context, { args, flags }) => {
  const request = await deleteRequest(args, flags, warnOn(context.io.stderr));
  const client = await context.quickClient();
  context.print(deleteReport(await client.call(KV.DeleteRange, request, 'write')));
};

export const compaction: Run = async (context, { args, flags }) => {
  const [word] = args;
  if (word === undefined || args.length !== 1) throw badArgs('compaction command needs 1 argument');
  let revision: bigint;
  try {
    revision = parseInt64(word);
  } catch (error) {
    throw new CommandError(ExitCode.ERROR, (error as Error).message);
  }
  const physical = flags.bool('physical');
  const client = await context.client();
  // Physical removal can take arbitrarily long, but a server that cannot be reached should not.
  const isUnlimited = physical && !context.globals.has('command-timeout');
  if (isUnlimited) await client.cluster.memberList({ serializable: true });
  const timeoutMs = isUnlimited ? Number.POSITIVE_INFINITY : context.timeoutMs;
  await client.call(KV.Compact, { revision, physical }, 'write', { timeoutMs });
  context.io.stdout(`compacted revision ${revision}\n`);
};
