/** What a decoded Range or Txn will read and wait for. It mirrors `services/kv/kv.ts`. */
import { services } from '@quorate/proto';
import type { Fields } from '../json/decode.ts';

const { Range, Txn } = services['etcdserverpb.KV'];

type Step = Record<string, Fields>;

/** Whether it has to wait for other members. */
export function needsQuorum(path: string, request: Fields): boolean {
  if (path !== Txn.path) return path === Range.path && request.serializable !== true;
  return !stepsOf(request).every(({ requestRange }) => requestRange?.serializable === true);
}

/** The same read without that wait; null for a write. */
export function asSerializable(path: string, request: Fields): Fields | null {
  if (path === Range.path) return { ...request, serializable: true };
  if (stepsOf(request).some(({ requestRange }) => requestRange === undefined)) return null;
  const [success, failure] = branchesOf(request).map((steps) =>
    steps.map(({ requestRange }) => ({ requestRange: { ...requestRange, serializable: true } })),
  );
  return { ...request, success, failure };
}

/** How many records its response can have: infinite with a range of keys, and 0 for other methods. */
export function maxRecords(path: string, request: Fields): number {
  if (path !== Txn.path) return path === Range.path ? maxKeys(request) : 0;
  return Math.max(
    ...branchesOf(request).map((steps) => steps.reduce((sum, step) => sum + maxStepRecords(step), 0)),
  );
}

export function onlyCompares(path: string, request: Fields): boolean {
  return path === Txn.path && stepsOf(request).length === 0;
}

function maxStepRecords({ requestRange, requestPut, requestDeleteRange, requestTxn }: Step): number {
  if (requestTxn !== undefined) return maxRecords(Txn.path, requestTxn);
  if (requestRange !== undefined) return maxKeys(requestRange);
  const write = requestPut ?? requestDeleteRange;
  return write?.prevKv === true ? maxKeys(write) : 0;
}

function maxKeys({ rangeEnd }: Fields): number {
  return rangeEnd === undefined || (rangeEnd as Uint8Array).length === 0 ? 1 : Number.POSITIVE_INFINITY;
}

function branchesOf({ success, failure }: Fields): Step[][] {
  return [success ?? [], failure ?? []] as Step[][];
}

function stepsOf(request: Fields): Step[] {
  return branchesOf(request).flat();
}
