/**
 * Leader election. One candidate per name leads; the others wait until it resigns or its lease expires.
 * Anyone can read the value that the leader proclaims.
 */
import { errorFacts } from '@quorate/proto';
import { type Bytes, copyBytes } from '../bytes.ts';
import type { Client } from '../connect.ts';
import { ClientError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import type { KeyRange } from '../range.ts';
import type { KeyValue } from '../response.ts';
import { op } from '../txn.ts';
import type { LeaseSession } from './lease-session.ts';
import { eventsAfter, joinQueue, QueueEntry, queueRange, readWithLeader, waitForHead } from './wait-queue.ts';

export class Leadership extends QueueEntry implements AsyncDisposable {
  /** Updates the leader's value. @throws ClientError ELECTION_NOT_LEADER if leadership has been lost */
  async proclaim(value: Bytes): Promise<void> {
    const { session, key } = this;
    const put = op.put(key, value, { lease: session.leaseId });
    const { succeeded } = await session.client.kv.txn().if(this.guard).do(put).commit();
    if (succeeded) return;
    const { message } = errorFacts.ELECTION_NOT_LEADER;
    throw new ClientError('ELECTION_NOT_LEADER', message, { status: 'UNKNOWN' });
  }

  /** Hands over to the next candidate. @returns whether this was still the leader */
  resign(): Promise<boolean> {
    return this.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.leave().catch(() => {});
  }
}

/** Waits until this session leads. */
export async function campaign(
  session: LeaseSession,
  name: Bytes,
  value: Bytes,
  options: { readonly signal?: AbortSignal } = {},
): Promise<Leadership> {
  const proclaimed = copyBytes(value);
  return joinQueue(session, name, proclaimed, options.signal, async ({ entry, found, queue }) => {
    const leadership = new Leadership(session, entry.key, entry.revision);
    if (found !== null) await leadership.proclaim(proclaimed);
    await waitForHead(queue, entry, options.signal);
    return leadership;
  });
}

/** The current leader's key and value, or null if there is no leader. */
export async function leader(
  client: Client,
  name: Bytes,
  options: { readonly signal?: AbortSignal } = {},
): Promise<KeyValue | null> {
  return (await first(client, queueRange(name), options)).kv;
}

async function first(
  client: Client,
  queue: KeyRange,
  options: CallOptions,
): Promise<{ kv: KeyValue | null; revision: number }> {
  const { kvs, header } = await client.kv.range(queue, {
    limit: 1,
    sortBy: 'create',
    order: 'ascend',
    ...options,
  });
  return { kv: kvs[0] ?? null, revision: header.revision };
}

/**
 * Yields the current leader, then each new value and each new leader. A leader that came and went between two
 * reads is skipped.
 * @throws ClientError CANCELLED when the signal aborts
 */
export async function* observe(
  client: Client,
  name: Bytes,
  options: { readonly signal?: AbortSignal } = {},
): AsyncGenerator<KeyValue, void, void> {
  const { signal } = options;
  const watching = signal === undefined ? {} : { signal };
  const queue = queueRange(name);
  let last: KeyValue | null = null;
  for (;;) {
    const { kv, revision } = await readWithLeader((call) => first(client, queue, call), signal);
    if (kv === null) {
      for await (const _ of eventsAfter(client, queue, revision, { without: 'deletes', ...watching })) break;
      continue;
    }
    // After a compaction, the read may find what has been yielded already.
    if (kv.name !== last?.name || kv.modRevision !== last.modRevision) yield kv;
    last = kv;
    for await (const event of eventsAfter(client, kv.key, revision, watching)) {
      if (event.type === 'delete') break;
      yield event.kv;
      last = event.kv;
    }
  }
}
