/**
 * Prints a member's log for the validator of the robustness suite: each entry as the JSON of etcd's
 * `InternalRaftRequest`, which is empty if the entry changes no key or lease.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Entry, EntryType } from '@quorate/raft';
import { nodeDisk, openWalInline } from '@quorate/wal';
import { decodeEntry } from '../../packages/server/src/apply/entry-codec.ts';
import type { Compare, TxnStep } from '../../packages/server/src/apply/kv-types.ts';

/** The field of a comparison that holds its number, by its target. */
const COMPARED = ['version', 'createRevision', 'modRevision', null, 'lease'];

function base64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

function comparison({ result, target, key, rangeEnd, number, value }: Compare): object {
  const field = COMPARED[target];
  const operand = field ? { [field]: String(number) } : { value: base64(value) };
  return { result, target, key: base64(key), rangeEnd: base64(rangeEnd), ...operand };
}

function fieldsOf(step: TxnStep): object {
  switch (step.kind) {
    case 'put':
      return { key: base64(step.key), value: base64(step.value), lease: String(step.lease) };
    case 'delete-range':
      return { key: base64(step.key), rangeEnd: base64(step.rangeEnd) };
    case 'range':
      return {
        key: base64(step.key),
        rangeEnd: base64(step.rangeEnd),
        limit: step.limit,
        keysOnly: step.keysOnly,
      };
    case 'txn': {
      const [success, failure] = [step.success, step.failure].map((steps) => steps.map(inTransaction));
      return { compare: step.compare.map(comparison), success, failure };
    }
    case 'none':
      return {};
  }
}

const STEP_NAMES = {
  put: 'requestPut',
  'delete-range': 'requestDeleteRange',
  range: 'requestRange',
  txn: 'requestTxn',
};

function inTransaction(step: TxnStep): object {
  return step.kind === 'none' ? {} : { [STEP_NAMES[step.kind]]: fieldsOf(step) };
}

function requestOf({ type, data, term }: Entry): object {
  if (type !== EntryType.normal || data.length === 0) return {};
  const { operation } = decodeEntry(data);
  switch (operation.kind) {
    case 'put':
      return { put: fieldsOf(operation) };
    case 'delete-range':
      return { deleteRange: fieldsOf(operation) };
    case 'txn':
      return { txn: fieldsOf(operation) };
    case 'compact':
      return { compaction: { revision: operation.revision } };
    case 'lease-grant':
      return { leaseGrant: { ID: String(operation.id) } };
    case 'lease-revoke':
      return { leaseRevoke: { ID: String(operation.id) } };
    case 'lease-expire':
      return operation.term === term ? { leaseRevoke: { ID: String(operation.id) } } : {};
    default:
      return {};
  }
}

// The member is still running and holds the lock of its log.
const copy = mkdtempSync(join(tmpdir(), 'log-'));
try {
  // A member prepares and renames files while they are copied, but never a segment that it uses.
  const isKept = (path: string): boolean => /[/.]wal$|\/identity$/.test(path);
  cpSync(join(process.argv[2]!, 'wal'), copy, { recursive: true, filter: isKept });
  const { wal, recovered } = openWalInline({
    directory: copy,
    disk: nodeDisk,
    metadata: new Uint8Array(),
    acceptMetadata: () => true,
    mustExist: true,
  });
  const isEmpty = wal.lastIndex() < wal.firstIndex();
  const found = isEmpty ? [] : wal.entries(wal.firstIndex(), wal.lastIndex() + 1, Number.POSITIVE_INFINITY);
  const entries = found.map((entry) => ({ index: entry.index, term: entry.term, request: requestOf(entry) }));
  await wal.close();
  console.log(JSON.stringify({ commit: recovered.hardState?.commit ?? 0, entries }));
} finally {
  rmSync(copy, { recursive: true });
}
