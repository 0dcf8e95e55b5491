/**
 * Known differences from the real etcd (3.7.5), each with a name and a reason.
 *
 * Each entry must explain at least one answer of the hand-picked cases, so the list cannot go stale. Requests
 * that would make the two stores diverge are excluded instead (`on-purpose.ts`).
 */
import type { Fields } from './build.ts';
import type { Step } from './exchange.ts';
import type { Plain } from './normalise.ts';

type Tree = { [name: string]: Plain };

export interface KnownDifference {
  readonly name: string;
  readonly reason: string;
  /**
   * Whether this is all that makes the two answers differ: another difference in the same answer must still
   * be found. An answer is a message, or `code` and `message` of a refusal.
   */
  explains(step: Step, ours: Tree, theirs: Tree): boolean;
}

const COMPACTED: Tree = { code: 11, message: 'etcdserver: mvcc: required revision has been compacted' };

const equal = (one: Plain, other: Plain): boolean => JSON.stringify(one) === JSON.stringify(other);

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    name: 'keys-only ranges have the lease',
    reason: 'on purpose: docs/compatibility.md',
    explains: (step, ours, theirs) =>
      equal(
        changeRanges(step, ours, withoutKeysOnlyLeases),
        changeRanges(step, theirs, withoutKeysOnlyLeases),
      ),
  },
  {
    name: 'the hash at a compacted revision is of what is there now',
    reason: 'on purpose: docs/compatibility.md',
    explains: ({ call, request }, ours, theirs) =>
      call === 'Maintenance/HashKV' &&
      theirs.hashRevision === String(request.revision) &&
      Number(theirs.compactRevision) < Number(theirs.hashRevision) &&
      (equal(ours, COMPACTED) || ours.compactRevision === theirs.hashRevision || theirs.hashRevision === '0'),
  },
];

/** The difference that explains these two answers, or null when nothing known does. */
export function explain(step: Step, ours: Plain, theirs: Plain): KnownDifference | null {
  return KNOWN_DIFFERENCES.find((known) => known.explains(step, ours as Tree, theirs as Tree)) ?? null;
}

/** The answer with each range in it changed, those within transactions included. */
function changeRanges(step: Step, answer: Tree, change: (request: Fields, answer: Tree) => Tree): Tree {
  if (step.call === 'KV/Range' || step.call === 'KV/RangeStream') return change(step.request, answer);
  const inTxn = (txn: Fields, to: Tree): Tree => {
    if (!Array.isArray(to.responses)) return to;
    const branch = (to.succeeded === true ? txn.success : txn.failure) as readonly Fields[];
    const responses = to.responses.map((item, index) => {
      const { requestRange, requestTxn } = branch[index] ?? {};
      const { responseRange, responseTxn } = item as { [name: string]: Tree };
      if (requestRange && responseRange) {
        return { responseRange: change(requestRange as Fields, responseRange) };
      }
      return requestTxn && responseTxn ? { responseTxn: inTxn(requestTxn as Fields, responseTxn) } : item;
    });
    return { ...to, responses };
  };
  return step.call === 'KV/Txn' ? inTxn(step.request, answer) : answer;
}

function withoutKeysOnlyLeases({ keysOnly }: Fields, answer: Tree): Tree {
  if (keysOnly !== true) return answer;
  const strip = (record: Plain): Plain => ({ ...(record as Tree), lease: '0' });
  const { kvs } = answer;
  if (Array.isArray(kvs)) {
    // A result truncated by a limit holds only sort keys here, not records.
    return typeof kvs[0] === 'object' ? { ...answer, kvs: kvs.map(strip) } : answer;
  }
  const { order, records } = kvs as { order: Plain; records: string[] };
  const stripped = records.map((record) => JSON.stringify(strip(JSON.parse(record)))).sort();
  return { ...answer, kvs: { order, records: stripped } };
}
