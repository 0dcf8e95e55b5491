/** Adds to the member's accounts what the transport and the store count by themselves. */
import type { GrpcServer } from '@quorate/grpc-server';
import type { ServedMember } from '../member/views.ts';

/** The transport enforces these two itself, for all its threads together, at the sizes of the accounts. */
export function countInAccounts(
  member: ServedMember,
  transport: Pick<GrpcServer, 'stats'>,
  threads: { readonly offeredBytes: number } | null,
): void {
  const { requests, responses, range_cache } = member.memory;
  requests.include(() => transport.stats().heldRequestBytes);
  responses.include(() => Math.max(transport.stats().queuedResponseBytes, threads?.offeredBytes ?? 0));
  range_cache.include(() => (member.ended ? 0 : member.store.memoryUsage().rangeCacheBytes));
}
