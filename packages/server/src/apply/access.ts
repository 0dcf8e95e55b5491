/** What an operation on keys touches, and so which permissions its caller needs. */
import { type Access, type Requirement, read, write } from '../operation/access.ts';
import type { TxnStep } from './kv-types.ts';
import { subtree } from './v2/layout.ts';

/** Of a range, put, delete or transaction: both branches count, at every depth (sem-143 to sem-145). */
export function accessOfStep(step: TxnStep): Access {
  const access: Requirement[] = [];
  collect(step, access);
  return step.kind === 'txn' && access.some(isOfLease) ? withoutRepeatedLeases(access) : access;
}

function isOfLease({ kind }: Requirement): boolean {
  return kind === 'write-lease';
}

/** Checking a lease scans all its keys, and a transaction may name the same one thousands of times. */
function withoutRepeatedLeases(access: Access): Access {
  // As strings, since clients choose the ids, and V8 hashes only strings with a secret seed.
  const seen = new Set<string>();
  return access.filter((requirement) => {
    if (requirement.kind !== 'write-lease') return true;
    const id = requirement.id.toString(16);
    if (seen.has(id)) return false;
    seen.add(id);
    return true;
  });
}

/**
 * Of a v2 request: always the whole subtree, since even a TTL on a directory deletes all that is below it. A
 * write also reads, because it answers with the previous value.
 */
export function accessOfV2(kind: 'read' | 'write', path: string): Access {
  const { key, end } = subtree(path);
  return kind === 'read' ? [read(key, end)] : [read(key, end), write(key, end)];
}

function collect(step: TxnStep, access: Requirement[]): void {
  switch (step.kind) {
    case 'range':
      access.push(read(step.key, step.rangeEnd));
      return;
    case 'put':
      access.push(write(step.key));
      if (step.prevKv) access.push(read(step.key));
      // Attaching a key to another user's lease would take the right to renew it away from that user.
      if (step.lease !== 0n) access.push({ kind: 'write-lease', id: step.lease });
      return;
    case 'delete-range':
      access.push(write(step.key, step.rangeEnd));
      if (step.prevKv) access.push(read(step.key, step.rangeEnd));
      return;
    case 'txn':
      for (const { key, rangeEnd } of step.compare) access.push(read(key, rangeEnd));
      for (const inner of step.success) collect(inner, access);
      for (const inner of step.failure) collect(inner, access);
      return;
    default:
      step.kind satisfies 'none';
  }
}
