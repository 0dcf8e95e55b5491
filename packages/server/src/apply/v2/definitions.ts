/** The definitions of the v2 API's operations. `apply.ts` does their work. */
import { type Definition, PUT_BYTES } from '../../operation/definition.ts';
import { EntryError, flag, flags, type Reader, type Writer } from '../../operation/fields.ts';
import { accessOfV2 } from '../access.ts';
import { applyV2Expire, applyV2Write } from './apply.ts';
import type { HistoryStore } from './history.ts';
import { isValidPath } from './layout.ts';
import {
  isDeletion,
  type V2ExpireOperation,
  type V2Outcome,
  type V2WriteOperation,
  WRITE_ACTIONS,
} from './operations.ts';

export interface State {
  readonly store: HistoryStore;
}

export const V2_WRITE: Definition<V2WriteOperation, State, V2Outcome> = {
  kind: 'v2-write',
  code: 18,
  level: 0,
  whenCorrupt: 'refused',
  whenFollowing: 'refused',
  write: writeV2,
  read: readV2,
  access: ({ path }) => accessOfV2('write', path),
  cost: ({ action, path, value }) => (isDeletion(action) ? 'frees' : PUT_BYTES + path.length + value.length),
  apply: (operation, { store }, entry) =>
    applyV2Write(store, entry.transaction, operation, (access) => entry.demand(access)),
};

export const V2_EXPIRE: Definition<V2ExpireOperation, State> = {
  kind: 'v2-expire',
  code: 19,
  level: 0,
  whenCorrupt: 'refused',
  whenFollowing: 'refused',
  write: (out, { nowMs }) => out.number(nowMs),
  read: (input) => ({ kind: 'v2-expire', nowMs: input.number() }),
  access: () => null,
  cost: () => 'frees',
  apply: (operation, { store }, { transaction }) => applyV2Expire(store, transaction, operation),
};

function writeV2(out: Writer, operation: V2WriteOperation): void {
  out.byte(WRITE_ACTIONS.indexOf(operation.action));
  out.text(operation.path);
  out.byte(flags(operation.dir, operation.recursive, operation.refresh));
  out.bytes(operation.value);
  out.bytes(operation.prevValue);
  out.int64(operation.prevIndex);
  out.number(operation.ttlSec);
  out.number(operation.nowMs);
}

function readV2(input: Reader): V2WriteOperation {
  const action = WRITE_ACTIONS[input.byte()];
  const path = input.text();
  if (action === undefined || !isValidPath(path)) throw new EntryError('v2 action or path is not valid');
  const bits = input.byte();
  const [dir, recursive, refresh] = [flag(bits, 0), flag(bits, 1), flag(bits, 2)];
  return {
    kind: 'v2-write',
    action,
    path,
    dir,
    recursive,
    refresh,
    value: input.bytes(),
    prevValue: input.bytes(),
    prevIndex: input.uint64(),
    ttlSec: input.number(),
    nowMs: input.number(),
  };
}
