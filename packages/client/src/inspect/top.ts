/** Who calls the cluster, and for what. */
import type * as wire from '@quorate/proto';
import { type Bytes, checkInt64, toBytes, toCount } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { CALL_RULES, type CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';
import { callOptionsOf, checkSeparator, QUORATE } from '../rpc/own-service.ts';

/** The calls that ended while they were counted, and the watches that were open at the end. */
export interface Activity {
  readonly name: Uint8Array;
  readonly calls: number;
  readonly errors: number;
  readonly requestBytes: number;
  /** This includes the events of watches. */
  readonly responseBytes: number;
  /** The sum of the times from request to answer. */
  readonly timeMs: number;
  readonly watches: number;
  /** By how many revisions the slowest of those watches is behind. */
  readonly watchLag: number;
}

/** Each list begins with its busiest row. */
export interface Top {
  readonly durationMs: number;
  readonly total: Activity;
  /** An empty name stands for no user. */
  readonly users: readonly Activity[];
  /** By address, without the port. */
  readonly clients: readonly Activity[];
  readonly methods: readonly Activity[];
  readonly prefixes: readonly Activity[];
  readonly keys: readonly Activity[];
  /** The names of the members that did not answer, and whose calls are therefore left out. */
  readonly missingMembers: readonly string[];
}

export interface TopOptions extends CallOptions {
  /** How long to count. Default: 1,000. The call's time limit begins after that. */
  readonly durationMs?: number;
  /** The most rows of each list. Default: 20. */
  readonly limit?: number;
  /** How many folders of a key make up its prefix. Default: 1. */
  readonly depth?: number;
  /** What ends a folder within a key. Default: `/`. */
  readonly separator?: Bytes;
}

const RULES: Rules<TopOptions> = {
  durationMs: is.integer,
  limit: is.integer,
  depth: is.integer,
  separator: is.bytes,
  ...CALL_RULES,
};

export async function top(client: RootKeyspace, options: TopOptions): Promise<Top> {
  const { durationMs = 1_000, limit, depth, separator = '/' } = checkOptions(options, RULES);
  const request = {
    durationMs: checkInt64(durationMs),
    limit: checkInt64(limit),
    depth: checkInt64(depth),
    separator: checkSeparator(toBytes(separator)),
  };
  const timeoutMs = durationMs + (options.timeoutMs ?? client.rpc.settings.callTimeoutMs);
  const found = await client.call(QUORATE.Top, request, 'read', { ...callOptionsOf(options), timeoutMs });
  return {
    durationMs: toCount(found.durationMs),
    total: toActivity(found.total!),
    users: found.users.map(toActivity),
    clients: found.clients.map(toActivity),
    methods: found.methods.map(toActivity),
    prefixes: found.prefixes.map(toActivity),
    keys: found.keys.map(toActivity),
    missingMembers: found.missingMembers,
  };
}

function toActivity(row: wire.Activity): Activity {
  return printable({
    name: row.name,
    calls: toCount(row.calls),
    errors: toCount(row.errors),
    requestBytes: toCount(row.requestBytes),
    responseBytes: toCount(row.responseBytes),
    timeMs: toCount(row.timeUs) / 1_000,
    watches: toCount(row.watches),
    watchLag: toCount(row.watchLag),
  });
}
