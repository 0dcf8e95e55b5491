/**
 * Requests on which we deliberately differ from etcd, in the resulting state or the returned keys. The
 * comparison runs exclude them. `docs/compatibility.md` lists them, and `compatibility.slow.test.ts` tests
 * them.
 */
import type { Fields } from './build.ts';
import type { Step } from './exchange.ts';

type Bytes = Uint8Array;

export function isOnPurpose({ call, request }: Step): boolean {
  if (call === 'KV/Range') return cutsBeforeSorting(request);
  if (call === 'KV/RangeStream') return !isAbsent(request.sortTarget) && isAbsent(request.sortOrder);
  if (call !== 'KV/Txn') return false;
  return (
    someRange(request, (range) => cutsBeforeSorting(range) || isNegative(range)) || deletesWhatItPuts(request)
  );
}

/** 'A negative revision in a transaction'. */
function isNegative({ revision }: Fields): boolean {
  return Number(revision ?? 0) < 0;
}

/** 'A limit and a sort target without an order'. */
function cutsBeforeSorting({ sortTarget, sortOrder, limit }: Fields): boolean {
  return !isAbsent(sortTarget) && isAbsent(sortOrder) && !isAbsent(limit);
}

/** 'A transaction that changes a key twice', where etcd overlooks it: in a deletion without an end. */
function deletesWhatItPuts(txn: Fields): boolean {
  const steps = [...operations(txn)];
  const puts = steps.flatMap(({ requestPut }) => (requestPut ? [text((requestPut as Fields).key)] : []));
  return steps.some(({ requestDeleteRange }) => {
    if (requestDeleteRange === undefined) return false;
    const { key, rangeEnd } = requestDeleteRange as Fields;
    return text(rangeEnd) === '\0' && puts.some((put) => put >= text(key));
  });
}

function someRange(txn: Fields, holds: (range: Fields) => boolean): boolean {
  return [...operations(txn)].some(
    ({ requestRange }) => requestRange !== undefined && holds(requestRange as Fields),
  );
}

/** Every operation of both branches, nested ones included. */
function* operations({ success, failure }: Fields): Generator<Fields> {
  for (const step of [...((success ?? []) as Fields[]), ...((failure ?? []) as Fields[])]) {
    yield step;
    if (step.requestTxn !== undefined) yield* operations(step.requestTxn as Fields);
  }
}

const isAbsent = (number: unknown): boolean => Number(number ?? 0) === 0;
const text = (bytes: unknown): string => Buffer.from((bytes ?? []) as Bytes).toString('latin1');
