/**
 * Applies v2 entries to the tree. Deterministic like the rest of the applier: the time comes with the entry.
 *
 * A refusal is an outcome and does not abort the transaction, so every check comes before the first change.
 */
import type { Steps, WriteTransaction } from '@quorate/mvcc';
import { type Access, write } from '../../operation/access.ts';
import { appendEvents, type HistoryStore, readBounds } from './history.ts';
import {
  decodeNode,
  dueKeys,
  encodeNode,
  expiryKey,
  findNode,
  inOrderPath,
  isValidPath,
  nodeKey,
  parentOf,
  parseExpiryKey,
  pathOfKey,
  readNode,
  type StoredNode,
  subtree,
  textOf,
  timestamp,
  viewOf,
} from './layout.ts';
import {
  isDeletion,
  NO_TTL,
  type Refusal,
  type V2Event,
  type V2ExpireOperation,
  type V2Outcome,
  type V2WriteOperation,
} from './operations.ts';

// Bounds on the work of one entry. The leader proposes the next one at once.
export const MAX_EXPIRED_NODES = 256;
const MAX_EXPIRED_CHARACTERS = 1024 * 1024;

const EMPTY = new Uint8Array(0);

/** Throws a DomainError unless the caller has `access`. */
type Demand = (access: Access) => void;

/** @param demand asked for each parent directory that has to be created */
export function* applyV2Write(
  store: HistoryStore,
  transaction: WriteTransaction,
  operation: V2WriteOperation,
  demand: Demand,
): Steps<V2Outcome> {
  const bounds = readBounds(store);
  const index = bounds.index + 1;
  const result = yield* change(transaction, operation, index, demand);
  if ('error' in result) return { kind: 'v2', result, index: bounds.index };
  const isSilent = operation.refresh && result.action !== 'create' && !isDeletion(result.action);
  appendEvents(store, transaction, bounds, [isSilent ? null : result]);
  return { kind: 'v2', result, index };
}

export function* applyV2Expire(
  store: HistoryStore,
  transaction: WriteTransaction,
  { nowMs }: V2ExpireOperation,
): Steps<void> {
  const bounds = readBounds(store);
  const events: V2Event[] = [];
  const due = transaction.range({ ...dueKeys(nowMs), revision: 0, limit: MAX_EXPIRED_NODES, keysOnly: true });
  let characters = 0;
  // A v3 client can write many keys that name one large node, which is then parsed only once.
  const expirations = new Map<string, string | undefined>();
  for (const { key } of due.records) {
    if (characters > MAX_EXPIRED_CHARACTERS) break;
    transaction.deleteRange({ key, end: null });
    const { expiration, path } = parseExpiryKey(key);
    if (expirations.has(path) && expirations.get(path) !== expiration) continue;
    const node = isValidPath(path) ? readNode(transaction, path) : null;
    expirations.set(path, node?.expiration);
    if (node?.expiration !== expiration) continue;
    yield* removeSubtree(transaction, path);
    events.push(deletionEvent('expire', path, node, bounds.index + events.length + 1, nowMs));
    characters += node.value?.length ?? 0;
  }
  if (events.length > 0) appendEvents(store, transaction, bounds, events);
}

function* change(
  transaction: WriteTransaction,
  operation: V2WriteOperation,
  index: number,
  demand: Demand,
): Steps<V2Event | Refusal> {
  const { action, path } = operation;
  if (action === 'createInOrder')
    return create(transaction, { ...operation, path: inOrderPath(path, index) }, index, demand);
  if (path === '' && action !== 'compareAndDelete') return { error: 'ROOT_READ_ONLY', cause: '/' };
  if (action === 'set' || action === 'create') return create(transaction, operation, index, demand);

  const node = findNode(transaction, path);
  if ('error' in node) return node;
  const refusal = checkExisting(transaction, operation, node);
  if (refusal !== null) return refusal;
  const { nowMs } = operation;
  if (isDeletion(action)) {
    yield* removeSubtree(transaction, path);
    return deletionEvent(action, path, node, index, nowMs);
  }
  const value = node.dir || operation.refresh ? node.value : textOf(operation.value);
  const updated = { ...node, value, expiration: expirationOf(operation), modifiedIndex: index };
  // As in etcd, the event has the new index while the directory itself keeps its old one.
  putNode(transaction, path, node.dir ? { ...updated, modifiedIndex: node.modifiedIndex } : updated, node);
  return { action, node: viewOf(path, updated, nowMs), prevNode: viewOf(path, node, nowMs) };
}

/** A set makes a new node, with a new `createdIndex`, even where there is one. */
function create(
  transaction: WriteTransaction,
  operation: V2WriteOperation,
  index: number,
  demand: Demand,
): V2Event | Refusal {
  const { path, nowMs } = operation;
  const isSet = operation.action === 'set';
  const isRefresh = isSet && operation.refresh;
  const indexes = { modifiedIndex: index, createdIndex: index };
  const found = findNode(transaction, path);
  if ('error' in found) {
    if (found.error !== 'KEY_NOT_FOUND' || isRefresh) return found;
    for (let parent = parentOf(path); parent.length >= found.cause.length; parent = parentOf(parent)) {
      demand([write(nodeKey(parent))]);
      putNode(transaction, parent, { dir: true, ...indexes }, undefined);
    }
  } else if (!isSet) return { error: 'KEY_EXISTS', cause: path };
  else if (found.dir) return { error: 'NOT_A_FILE', cause: path };

  const previous = 'error' in found ? undefined : found;
  const value = isRefresh ? previous?.value : textOf(operation.value);
  const node: StoredNode = {
    ...(operation.dir ? { dir: true } : { value }),
    expiration: expirationOf(operation),
    ...indexes,
  };
  putNode(transaction, path, node, previous);
  return {
    action: isSet ? 'set' : 'create',
    node: viewOf(path, node, nowMs),
    prevNode: previous && viewOf(path, previous, nowMs),
  };
}

function checkExisting(
  transaction: WriteTransaction,
  operation: V2WriteOperation,
  node: StoredNode,
): Refusal | null {
  const { action, path } = operation;
  if (!node.dir) return compare(operation, node);
  if (action === 'update' && operation.value.length === 0) return null;
  if (action === 'delete' && operation.recursive) return null;
  if (action !== 'delete' || !operation.dir) return { error: 'NOT_A_FILE', cause: path };
  const { count } = transaction.range({ ...subtree(path), revision: 0, limit: 0, countOnly: true });
  return count > 1 ? { error: 'DIRECTORY_NOT_EMPTY', cause: path } : null;
}

function compare({ prevValue, prevIndex }: V2WriteOperation, node: StoredNode): Refusal | null {
  const expected = textOf(prevValue);
  const mismatches: string[] = [];
  if (expected !== '' && expected !== node.value) mismatches.push(`[${expected} != ${node.value}]`);
  if (prevIndex !== 0n && prevIndex !== BigInt(node.modifiedIndex))
    mismatches.push(`[${prevIndex} != ${node.modifiedIndex}]`);
  return mismatches.length === 0 ? null : { error: 'COMPARE_FAILED', cause: mismatches.join(' ') };
}

function expirationOf({ ttlSec, nowMs }: V2WriteOperation): string | undefined {
  return ttlSec === NO_TTL ? undefined : timestamp(nowMs + ttlSec * 1_000);
}

function putNode(
  transaction: WriteTransaction,
  path: string,
  node: StoredNode,
  previous: StoredNode | undefined,
): void {
  transaction.put(nodeKey(path), encodeNode(node), 0n);
  if (node.expiration === previous?.expiration) return;
  if (previous?.expiration !== undefined)
    transaction.deleteRange({ key: expiryKey(previous.expiration, path), end: null });
  if (node.expiration !== undefined) transaction.put(expiryKey(node.expiration, path), EMPTY, 0n);
}

function* removeSubtree(transaction: WriteTransaction, path: string): Steps<void> {
  const expiryKeys: Uint8Array[] = [];
  yield* transaction.deleteRangeInSteps(subtree(path), ({ key, value }) => {
    const removed = pathOfKey(key);
    if (removed === null) return;
    const expiration = decodeNode(value)?.expiration;
    if (expiration !== undefined) expiryKeys.push(expiryKey(expiration, removed));
  });
  for (const key of expiryKeys) {
    yield;
    transaction.deleteRange({ key, end: null });
  }
}

function deletionEvent(
  action: V2Event['action'],
  path: string,
  node: StoredNode,
  index: number,
  nowMs: number,
): V2Event {
  return {
    action,
    node: { key: path, dir: node.dir, modifiedIndex: index, createdIndex: node.createdIndex },
    prevNode: viewOf(path, node, nowMs),
  };
}
