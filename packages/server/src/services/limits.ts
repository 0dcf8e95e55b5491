/** The methods of our own service that set and list quotas and the limits of users. */
import { Status, type UnaryCall } from '@quorate/grpc-server';
import { type Init, type MethodDescriptor, services, type Quota as WireQuota } from '@quorate/proto';
import type { Operation } from '../apply/operations.ts';
import { inByteOrder } from '../auth/auth-store.ts';
import { MAX_PREFIX_BYTES, type PrefixQuota } from '../limits/quota.ts';
import type { ServedMember } from '../member/views.ts';
import { confirmReadFor } from './confirm-read.ts';
import type { ResponseHeader } from './header.ts';
import { fail, proposeFor, type Route, unaryRoute } from './unary.ts';

const Quorate = services['quoratepb.Quorate'];

/** By default a prefix may have as much history as current bytes, and at least this much. */
const MIN_HISTORY_BYTES = 16 * 1024 * 1024;
const BAD_BOUND = `a bound must be between 0 and ${Number.MAX_SAFE_INTEGER}`;

export function limitHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  const { store, quotas, userLimits } = member;

  function describe(quota: PrefixQuota): Init<WireQuota> {
    const { prefix, bounds, keys, bytes, cursor } = quota;
    const historyBytes = quota.historyBytes(store.compactRevision);
    return { prefix, ...bounds, keys, liveBytes: bytes, historyBytes, counting: cursor !== null };
  }

  function reply<Request, Response>(
    call: UnaryCall,
    method: MethodDescriptor<Request, Response>,
    error: Error | null,
    answer: () => Init<Response>,
  ): void {
    if (error !== null) fail(call, error);
    else call.reply(method.response.encode({ ...answer(), header: header.encode(store.revision) }));
  }

  /** @param operationOf returns what is wrong with the request, if anything is */
  function change<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    operationOf: (request: Request) => Operation | string,
    answer: (request: Request) => Init<Response>,
  ): Route {
    return unaryRoute(member, method, (request, call, encodedBytes) => {
      const operation = operationOf(request);
      if (typeof operation === 'string') call.fail(Status.INVALID_ARGUMENT, operation);
      else
        proposeFor(member, call, operation, encodedBytes, (error) =>
          reply(call, method, error, () => answer(request)),
        );
    });
  }

  function query<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    answer: (request: Request) => Init<Response>,
  ): Route {
    return unaryRoute(member, method, (request, call, encodedBytes) =>
      confirmReadFor(member, call, encodedBytes, (error) =>
        reply(call, method, error, () => answer(request)),
      ),
    );
  }

  return [
    change(
      Quorate.QuotaSet,
      ({ prefix, ...given }) => {
        const bounds = boundsOf(given);
        if (bounds === null) return BAD_BOUND;
        if (prefix.length > MAX_PREFIX_BYTES) return `a quota's prefix has at most ${MAX_PREFIX_BYTES} bytes`;
        const { maxKeys, maxBytes } = bounds;
        const maxTotalBytes = bounds.maxTotalBytes || defaultTotalBytes(maxBytes);
        if (maxKeys === 0 && maxTotalBytes === 0) return 'a quota needs at least one bound';
        if (maxTotalBytes < maxBytes)
          return 'the bound on total bytes must not be below that on current bytes';
        return { kind: 'quota-set', prefix, maxKeys, maxBytes, maxTotalBytes };
      },
      ({ prefix }) => ({ quota: describe(quotas.get(prefix)!) }),
    ),
    change(
      Quorate.QuotaDelete,
      ({ prefix }) => ({ kind: 'quota-delete', prefix }),
      () => ({}),
    ),
    query(Quorate.QuotaList, ({ prefix }) => ({ quotas: quotas.within(prefix).map(describe) })),
    change(
      Quorate.LimitSet,
      ({ user, ...given }) => {
        const bounds = boundsOf(given);
        return bounds === null ? BAD_BOUND : { kind: 'user-limits', user, ...bounds };
      },
      () => ({}),
    ),
    query(Quorate.LimitList, ({ user: only }) => ({
      limits: inByteOrder(userLimits.all.keys())
        .filter((user) => only === '' || user === only)
        .map((user) => ({ user, ...userLimits.all.get(user), leases: userLimits.leaseCount(user) })),
    })),
  ];
}

/** Null if one is out of range. */
function boundsOf<Name extends string>(given: Record<Name, bigint>): Record<Name, number> | null {
  const bounds = Object.entries(given).map(([name, bound]) => [name, Number(bound)] as const);
  const isValid = bounds.every(([, bound]) => Number.isSafeInteger(bound) && bound >= 0);
  return isValid ? (Object.fromEntries(bounds) as Record<Name, number>) : null;
}

function defaultTotalBytes(maxBytes: number): number {
  if (maxBytes === 0) return 0;
  return Math.min(Number.MAX_SAFE_INTEGER, maxBytes + Math.max(maxBytes, MIN_HISTORY_BYTES));
}
