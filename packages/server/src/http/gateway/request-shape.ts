/** What a decoded request will read and wait for. It mirrors the services, above all `services/kv/kv.ts`. */
import { services } from '@quorate/proto';
import type { Fields } from '../json/decode.ts';

const { Range, Txn } = services['etcdserverpb.KV'];
const { LeaseLeases, LeaseTimeToLive } = services['etcdserverpb.Lease'];
const { Leader } = services['v3electionpb.Election'];

type Step = Record<string, Fields>;

/** Whether it has to wait for other members. */
export function needsQuorum(path: string, request: Fields): boolean {
  if (path === Range.path) return request.serializable !== true;
  if (path !== Txn.path) return path === Leader.path || path === LeaseTimeToLive.path;
  return !stepsOf(request).every(({ requestRange }) => requestRange?.serializable === true);
}

/** The same read without that wait; null if there is none, as for a write. */
export function asSerializable(path: string, request: Fields): Fields | null {
  if (path === Range.path) return { ...request, serializable: true };
  if (path !== Txn.path || stepsOf(request).some(({ requestRange }) => requestRange === undefined))
    return null;
  const [success, failure] = branchesOf(request).map((steps) =>
    steps.map(({ requestRange }) => ({ requestRange: { ...requestRange, serializable: true } })),
  );
  return { ...request, success, failure };
}

/** How many records its response can have: infinite for a list, and 0 if the response is always small. */
export function maxRecords(path: string, request: Fields): number {
  if (path === Range.path) return maxKeys(request);
  if (path === Leader.path) return 1;
  const isList = path === LeaseLeases.path || (path === LeaseTimeToLive.path && request.keys === true);
  if (path !== Txn.path) return isList ? Number.POSITIVE_INFINITY : 0;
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
