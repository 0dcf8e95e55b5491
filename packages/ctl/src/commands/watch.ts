/**
 * watch: events as they happen, printed or given to a command. With `-i` watches are asked for on standard
 * input.
 *
 *   watch KEY [RANGE_END] [-- COMMAND ARGS...]
 */
import { once } from 'node:events';
import {
  type Client,
  ClientError,
  type KeyRange,
  type KeyValue,
  type WatchBatch,
  WatchCanceledError,
} from '@quorate/client/core';
import * as wire from '@quorate/proto';
import { FlagError, FlagValues, parseFlags } from '../args/flags.ts';
import type { CommandLine, Run } from '../command.ts';
import { untilRefused } from '../connection/refusal.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import { runProgram } from '../io/program.ts';
import { readLines } from '../io/stdin.ts';
import * as fields from '../output/fields.ts';
import { messageToJson } from '../output/json.ts';
import { keyValueLines, wireHeader, wireKeyValue } from '../output/kv.ts';
import { type Chunk, checkFormat, type Report } from '../output/report.ts';
import { quote } from '../text/go-values.ts';
import { splitWords } from '../text/words.ts';
import { keyRange } from './kv-requests.ts';
import { watchFlags } from './watch-flags.ts';

const FORMATS = ['simple', 'json', 'fields', 'protobuf'];
const END_WITH_PREFIX = '`range_end` and `--prefix` are mutually exclusive';

export const watch: Run = async (context, line) => {
  const { ETCDCTL_WATCH_KEY: key, ETCDCTL_WATCH_RANGE_END: end } = context.io.env;
  if (end && !key) throw badArgs(`ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${quote(end)}`);
  if (line.flags.bool('interactive')) return interactive(context);
  const request = parseRequest(line, context.io.env);
  checkFormat(context.globals.string('write-out'), FORMATS);
  const client = await context.client();
  await Promise.race([follow(context, client, request), untilRefused(client, context.timeoutMs)]);
  throw new CommandError(ExitCode.INTERRUPTED, 'watch is canceled by the server');
};

interface WatchRequest {
  readonly range: KeyRange;
  readonly flags: FlagValues;
  /** Run for every event; empty for none. */
  readonly command: readonly string[];
}

/** The key comes from the arguments before `--`, or else from ETCDCTL_WATCH_KEY. */
export function parseRequest(line: CommandLine, env: NodeJS.ProcessEnv): WatchRequest {
  const { args, separator, flags } = line;
  const command = separator === null ? [] : args.slice(separator);
  const words = separator === null ? args : args.slice(0, separator);
  const key = env.ETCDCTL_WATCH_KEY ?? '';
  if (key !== '' && words.length > 0)
    throw badArgs('bad number of arguments (found conflicting environment key)');
  if (key === '' && words.length === 0) throw badArgs('bad number of arguments');
  if (separator !== null && command.length === 0)
    throw badArgs('bad number of arguments (found separator --, but no commands)');
  const end = env.ETCDCTL_WATCH_RANGE_END ?? '';
  const named = key === '' ? words.slice(0, 2) : [key, ...(end === '' ? [] : [end])];
  if (named.length > 1 && flags.bool('prefix')) throw badArgs(END_WITH_PREFIX);
  const range = keyRange(named, flags);
  return { range: { key: range.key, end: range.rangeEnd }, flags, command };
}

/** Prints one watch until it ends. @throws CommandError unless it was the server that canceled it */
async function follow(context: Context, client: Client, request: WatchRequest): Promise<void> {
  const { flags, range } = request;
  const watcher = client.watch(range, {
    startRevision: flags.int('rev'),
    previous: flags.bool('prev-kv'),
    progress: flags.bool('progress-notify'),
    // A member that has lost its leader would stay silent, while another endpoint may have news.
    requireLeader: true,
    establishTimeoutMs: Number.POSITIVE_INFINITY,
  });
  try {
    for await (const batch of watcher) {
      if (batch.events.length === 0) context.io.stdout(`progress notify: ${batch.header.revision}\n`);
      context.print(batchReport(batch, null));
      // Node would buffer without limit for a slow pipe. The watch has a limit, and resumes from history.
      await context.io.drained?.();
      for (const event of batch.events)
        await runCommand(context, request.command, batch.header.revision, event.type, event.kv);
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    // The command is already ending and has reported why.
    if (error.code === 'CLOSED') return;
    context.io.stderr(`watch was canceled (${callErrorText(error)})\n`);
    const header = error instanceof WatchCanceledError ? error.header : EMPTY_HEADER;
    context.print(batchReport({ header, events: [] }, error));
  }
}

const EMPTY_HEADER = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };

/** The command sees the event in its environment, quoted, and writes to our own output. */
async function runCommand(
  context: Context,
  command: readonly string[],
  revision: number,
  type: 'put' | 'delete',
  kv: KeyValue,
): Promise<void> {
  if (command.length === 0) return;
  const { code, text } = await runProgram(context.io, command, {
    ETCD_WATCH_REVISION: `${revision}`,
    ETCD_WATCH_EVENT_TYPE: quote(type === 'put' ? 'PUT' : 'DELETE'),
    ETCD_WATCH_KEY: quote(kv.key),
    ETCD_WATCH_VALUE: quote(kv.value),
  });
  if (code === 0) return;
  context.io.stderr(`command [${command.map(quote).join(' ')}] error (${text})\n`);
  throw new CommandError(ExitCode.ERROR, '');
}

/** Reads `watch KEY ...` and `progress` lines. Earlier watches keep running. */
async function interactive(context: Context): Promise<void> {
  checkFormat(context.globals.string('write-out'), FORMATS);
  const client = await context.client();
  const ended = new AbortController();
  let failure: unknown;
  const fail = (error: unknown): void => {
    failure ??= error;
    ended.abort();
  };
  untilRefused(client, context.timeoutMs).catch(fail);
  const lines = readLines(context.io.stdin);
  const aborted = once(ended.signal, 'abort').then(() => ({ done: true as const, value: undefined }));
  for (;;) {
    const { done, value } = await Promise.race([lines.next(), aborted]);
    if (failure !== undefined) throw failure;
    if (done || value === undefined)
      throw new CommandError(ExitCode.INVALID_INPUT, 'error reading watch request line: EOF');
    const words = splitWords(value) ?? [];
    const [command] = words;
    if (command === undefined)
      context.io.stderr(`Invalid command: ${value} (watch and progress supported)\n`);
    else if (command === 'progress') client.requestWatchProgress();
    else if (command !== 'watch') context.io.stderr(`Invalid command ${value} (only support watch)\n`);
    else if (words.length < 2 && (context.io.env.ETCDCTL_WATCH_KEY ?? '') === '')
      context.io.stderr(`Invalid command ${value} (command type or key is not provided)\n`);
    else {
      try {
        follow(context, client, parseLine(words.slice(1), context.io.env)).catch(fail);
      } catch (error) {
        // The one mistake after which etcdctl keeps the earlier watches running.
        if (!(error instanceof CommandError) || error.message !== END_WITH_PREFIX) throw error;
        context.io.stderr(`Invalid command ${value} (${END_WITH_PREFIX})\n`);
      }
    }
  }
}

function parseLine(words: readonly string[], env: NodeJS.ProcessEnv): WatchRequest {
  try {
    const { given, args, separator } = parseFlags(words, watchFlags);
    return parseRequest({ args, separator, flags: new FlagValues(watchFlags, given) }, env);
  } catch (error) {
    if (error instanceof FlagError) throw badArgs(error.message);
    throw error;
  }
}

/** @param canceled the error that ended the watch, for its last report */
function batchReport(batch: WatchBatch, canceled: ClientError | null): Report {
  const header = wireHeader(batch.header);
  const events: wire.Event[] = batch.events.map((event) => ({
    type: event.type === 'put' ? wire.Event_EventType.PUT : wire.Event_EventType.DELETE,
    kv: wireKeyValue(event.kv),
    prevKv: event.previous === null ? undefined : wireKeyValue(event.previous),
  }));
  const name = (event: wire.Event): string => (event.type === wire.Event_EventType.PUT ? 'PUT' : 'DELETE');
  const compactRevision = canceled instanceof WatchCanceledError ? canceled.compactRevision : 0;
  return {
    simple: (format) =>
      events.flatMap((event): Chunk[] => [
        `${name(event)}\n`,
        ...(event.prevKv ? keyValueLines(event.prevKv, format) : []),
        ...(event.kv ? keyValueLines(event.kv, format) : []),
      ]),
    json: () => ({
      Header: messageToJson(wire.ResponseHeader.typeName, header),
      Events: canceled ? null : events.map((event) => messageToJson(wire.Event.typeName, event)),
      CompactRevision: compactRevision,
      Canceled: canceled !== null,
      Created: false,
      // etcd sends no reason when it sets the compact revision.
      CancelReason: compactRevision > 0 ? '' : (canceled?.message ?? ''),
    }),
    fields: (format) =>
      fields.header(header, format) +
      events
        .map(
          (event) =>
            fields.field('Type', name(event)) +
            (event.prevKv ? fields.keyValue('Prev', event.prevKv, format) : '') +
            (event.kv ? fields.keyValue('', event.kv, format) : ''),
        )
        .join(''),
    protobuf: () =>
      wire.WatchResponse.encode({
        header,
        events,
        canceled: canceled !== null,
        compactRevision: BigInt(compactRevision),
      }),
  };
}
