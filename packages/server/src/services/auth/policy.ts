/**
 * The access that each method of each service requires. The table is typed by the protocol's descriptors, so
 * a new method does not compile until it has a rule, and `interceptor.ts` serves no path without one.
 *
 * A rule decodes its request with the decoder that the service uses: both see the same keys in the same
 * bytes.
 */
import { prefix } from '@quorate/client/internal';
import { AlarmRequest_AlarmAction, type Codec, type ErrorCode, services } from '@quorate/proto';
import { accessOfStep } from '../../apply/access.ts';
import type { TxnStep } from '../../apply/operations.ts';
import { accessOfProcedure } from '../../apply/procedure.ts';
import { type Access, ANY_USER, type Requirement, ROOT_ONLY, read, write } from '../../auth/access.ts';
import {
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
} from '../kv/requests.ts';
import { checkDeleteRange, checkPut, checkRange, checkRangeStream, checkTxn } from '../kv/validate.ts';
import { decodeKeepAliveRequest } from '../lease/keep-alive.ts';
import { queueKeyOf, queuePrefix, queueRangeEnd } from '../lock/operations.ts';
import { decodeWatchRequest } from '../watch/watch-request.ts';

export interface Rule {
  /**
   * A request is checked when it arrives. That is against this member's state, which may lag, so:
   * - `read`: it is checked again when its answer is ready, and a stream whenever permissions change;
   * - `write`: it is checked again by the applier;
   * - `confirmed`: the member catches up with its leader before the check;
   * - `local`: nothing more, because it has to work without a quorum;
   * - `messages`: each message of the stream is checked, and a denial ends the stream;
   * - `watch`: the same, but the service tells of a denial in a message, and the stream goes on.
   */
  readonly kind: 'read' | 'write' | 'confirmed' | 'local' | 'messages' | 'watch';
  /** @returns null when the request needs no credentials. @throws what the request's decoder throws */
  access(request: Uint8Array): Access | null;
  /** What else is wrong with a denied request, where etcd reports that first. */
  validate?(request: Uint8Array): ErrorCode | null;
}

/** A larger request is decoded only for an authenticated caller. */
export const MAX_ANONYMOUS_BYTES: number = 16 * 1024;

/** Served to anybody, whatever credentials come with it. */
export const PUBLIC = 'public';

type Policy = {
  readonly [Service in keyof typeof services]: Record<keyof (typeof services)[Service], Rule | typeof PUBLIC>;
};

/** @returns the rule of each method, by its path */
export function accessRules(maxTxnOps: number): ReadonlyMap<string, Rule | typeof PUBLIC> {
  const lease = services['etcdserverpb.Lease'];
  const auth = services['etcdserverpb.Auth'];
  const lock = services['v3lockpb.Lock'];
  const election = services['v3electionpb.Election'];
  const quorate = services['quoratepb.Quorate'];
  const policy: Policy = {
    'etcdserverpb.KV': {
      Range: onKeys('read', decodeRangeRequest, checkRange),
      RangeStream: onKeys('read', decodeRangeRequest, checkRangeStream),
      Put: onKeys('write', decodePutRequest, checkPut),
      DeleteRange: onKeys('write', decodeDeleteRangeRequest, checkDeleteRange),
      // One that turns out to write leaves the second check to the applier: see `callerOf`.
      Txn: onKeys(
        'read',
        (bytes) => decodeTxnRequest(bytes, maxTxnOps),
        (txn) => checkTxn(txn, maxTxnOps),
      ),
      Compact: fixed('confirmed', ROOT_ONLY),
    },
    'etcdserverpb.Watch': {
      Watch: {
        kind: 'watch',
        access(bytes) {
          const request = decodeWatchRequest(bytes);
          return request.kind === 'create' ? accessOfWatch(request.key, request.rangeEnd) : null;
        },
      },
    },
    'etcdserverpb.Lease': {
      LeaseGrant: fixed('write', ANY_USER),
      LeaseRevoke: derived('write', lease.LeaseRevoke, ({ ID }) => [writeLease(ID)]),
      LeaseKeepAlive: { kind: 'messages', access: (bytes) => [writeLease(decodeKeepAliveRequest(bytes))] },
      LeaseTimeToLive: derived('read', lease.LeaseTimeToLive, ({ ID, keys }) =>
        keys ? [{ kind: 'read-lease', id: ID }] : ANY_USER,
      ),
      LeaseLeases: fixed('local', [{ kind: 'read-all-leases' }]),
    },
    'etcdserverpb.Cluster': {
      MemberList: fixed('read', ANY_USER),
      MemberAdd: fixed('confirmed', ROOT_ONLY),
      MemberRemove: fixed('confirmed', ROOT_ONLY),
      MemberUpdate: fixed('confirmed', ROOT_ONLY),
      MemberPromote: fixed('confirmed', ROOT_ONLY),
    },
    'etcdserverpb.Maintenance': {
      Status: fixed('local', ANY_USER),
      Alarm: derived('confirmed', services['etcdserverpb.Maintenance'].Alarm, ({ action }) =>
        action === AlarmRequest_AlarmAction.GET ? ANY_USER : ROOT_ONLY,
      ),
      Defragment: fixed('local', ROOT_ONLY),
      Hash: fixed('read', ROOT_ONLY),
      HashKV: fixed('read', ROOT_ONLY),
      Snapshot: fixed('read', ROOT_ONLY),
      MoveLeader: fixed('confirmed', ROOT_ONLY),
      Downgrade: fixed('confirmed', ROOT_ONLY),
    },
    'etcdserverpb.Auth': {
      Authenticate: PUBLIC,
      AuthStatus: fixed('local', null),
      AuthEnable: fixed('write', ROOT_ONLY),
      AuthDisable: fixed('write', ROOT_ONLY),
      UserGet: derived('read', auth.UserGet, ({ name }) => [{ kind: 'be-user', name }]),
      UserList: fixed('read', ROOT_ONLY),
      UserAdd: fixed('write', ROOT_ONLY),
      UserDelete: fixed('write', ROOT_ONLY),
      UserChangePassword: fixed('write', ROOT_ONLY),
      UserGrantRole: fixed('write', ROOT_ONLY),
      UserRevokeRole: fixed('write', ROOT_ONLY),
      RoleGet: derived('read', auth.RoleGet, ({ role }) => [{ kind: 'have-role', name: role }]),
      RoleList: fixed('read', ROOT_ONLY),
      RoleAdd: fixed('write', ROOT_ONLY),
      RoleDelete: fixed('write', ROOT_ONLY),
      RoleGrantPermission: fixed('write', ROOT_ONLY),
      RoleRevokePermission: fixed('write', ROOT_ONLY),
    },
    'quoratepb.Recipes': { Run: derived('write', services['quoratepb.Recipes'].Run, accessOfProcedure) },
    'v3lockpb.Lock': {
      Lock: derived('read', lock.Lock, joinQueue),
      Unlock: derived('write', lock.Unlock, ({ key }) => [write(key)]),
    },
    'v3electionpb.Election': {
      Campaign: derived('read', election.Campaign, joinQueue),
      Proclaim: derived('write', election.Proclaim, ({ leader }) =>
        leader === undefined ? ANY_USER : [read(leader.key), write(leader.key), writeLease(leader.lease)],
      ),
      Resign: derived('write', election.Resign, ({ leader }) =>
        leader === undefined ? ANY_USER : [read(leader.key), write(leader.key)],
      ),
      Leader: derived('read', election.Leader, readQueue),
      Observe: derived('read', election.Observe, readQueue),
    },
    'quoratepb.Quorate': {
      History: derived('read', quorate.History, ({ key }) => [read(key)]),
      RevisionAt: fixed('read', ANY_USER),
      Usage: derived('read', quorate.Usage, ({ prefix }) => readPrefix(prefix)),
      Search: derived('read', quorate.Search, ({ key, rangeEnd }) => [read(key, rangeEnd)]),
      Top: fixed('read', ROOT_ONLY),
      QuotaSet: fixed('write', ROOT_ONLY),
      QuotaDelete: fixed('write', ROOT_ONLY),
      QuotaList: derived('read', quorate.QuotaList, ({ prefix }) => readPrefix(prefix)),
      Move: fixed('confirmed', ROOT_ONLY),
      LimitSet: fixed('write', ROOT_ONLY),
      LimitList: derived('read', quorate.LimitList, ({ user }) =>
        user === '' ? ROOT_ONLY : [{ kind: 'be-user', name: user }],
      ),
    },
    'grpc.health.v1.Health': { Check: PUBLIC, List: PUBLIC, Watch: PUBLIC },
    'grpc.reflection.v1.ServerReflection': { ServerReflectionInfo: PUBLIC },
  };
  const rules = new Map<string, Rule | typeof PUBLIC>();
  for (const [service, methods] of Object.entries(policy))
    for (const [method, rule] of Object.entries(methods)) rules.set(`/${service}/${method}`, rule);
  return rules.set('/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo', PUBLIC);
}

/** An empty key stands for the first key there can be (sem-104). */
export function accessOfWatch(key: Uint8Array, rangeEnd: Uint8Array | undefined): Access {
  return [read(key.length === 0 ? Uint8Array.of(0) : key, rangeEnd)];
}

function fixed(kind: Rule['kind'], access: Access | null): Rule {
  return { kind, access: () => access };
}

function derived<Request>(
  kind: Rule['kind'],
  method: { readonly request: Codec<Request> },
  accessOf: (request: Request) => Access,
): Rule {
  return { kind, access: (bytes) => accessOf(method.request.decode(bytes)) };
}

function onKeys<Step extends TxnStep>(
  kind: Rule['kind'],
  decode: (bytes: Uint8Array) => Step,
  check: (step: Step) => ErrorCode | null,
): Rule {
  return { kind, access: (bytes) => accessOfStep(decode(bytes)), validate: (bytes) => check(decode(bytes)) };
}

function writeLease(id: bigint): Requirement {
  return { kind: 'write-lease', id };
}

function readPrefix(start: Uint8Array): Access {
  const { key, end } = prefix(start);
  return [read(key, end)];
}

function readQueue({ name }: { readonly name: Uint8Array }): Access {
  const prefix = queuePrefix(name);
  return [read(prefix, queueRangeEnd(prefix))];
}

/** The caller's key is named after its lease; without a lease it can be any key of the queue. */
function joinQueue(request: { readonly name: Uint8Array; readonly lease: bigint }): Access {
  const prefix = queuePrefix(request.name);
  if (request.lease === 0n) return [...readQueue(request), write(prefix, queueRangeEnd(prefix))];
  return [...readQueue(request), write(queueKeyOf(prefix, request.lease)), writeLease(request.lease)];
}
