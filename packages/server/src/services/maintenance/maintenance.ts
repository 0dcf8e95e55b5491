/**
 * The Maintenance service: Status, Hash, HashKV, Alarm, Defragment, MoveLeader, Downgrade.
 *
 * Status, hashes and defragmentation are local and need no quorum. Alarms are replicated: changes go through
 * the log, and listing them is a linearizable read.
 */

import type { UnaryCall } from '@quorate/grpc-server';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  type AlarmRequest,
  AlarmResponse,
  AlarmType,
  appendOwnStatus,
  clampToSafeInteger,
  DefragmentResponse,
  DowngradeRequest_DowngradeAction as DowngradeAction,
  type DowngradeRequest,
  DowngradeResponse,
  enumName,
  errorFacts,
  etcdApi,
  type HashKVRequest,
  HashKVResponse,
  HashResponse,
  type MoveLeaderRequest,
  MoveLeaderResponse,
  type OwnStatus,
  StatusResponse,
  services,
} from '@quorate/proto';
import { LOG_HUNG } from '../../consensus/leader-watch.ts';
import { type Done, NoRoomForCopyError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, type Route, refuse, unaryRoute } from '../unary.ts';
import { otherMemberHandlers } from './other-members.ts';

type Alarms = ReturnType<ServedMember['alarms']>;

/**
 * @param wouldCopyFillDisk asked before a defragmentation, since a write that finds the disk full is fatal
 * @param onDefragment called when a defragmentation starts; returns the callback for its end
 */
export function maintenanceHandlers(
  member: ServedMember,
  header: ResponseHeader,
  ownStatus: () => OwnStatus,
  readMetrics: () => Promise<string>,
  wouldCopyFillDisk: () => boolean,
  onDefragment: () => (succeeded: boolean) => void,
): Route[] {
  const { store } = member;

  function hash(_request: unknown, call: UnaryCall): void {
    store.hash((error, value) => {
      if (error !== null) fail(call, error);
      else call.reply(HashResponse.encode({ header: header.encode(store.revision), hash: value }));
    }, call);
  }

  /** Hashes the key history up to a revision (sem-185). */
  function hashKv({ revision }: HashKVRequest, call: UnaryCall): void {
    store.hashKv(
      clampToSafeInteger(revision),
      (error, result) => {
        if (error !== null) {
          fail(call, error);
          return;
        }
        call.reply(
          HashKVResponse.encode({
            header: header.encode(store.revision),
            hash: result!.hash,
            compactRevision: result!.compactRevision,
            // Echo a negative revision exactly, even if it was clamped.
            hashRevision: revision < 0n ? revision : result!.hashRevision,
          }),
        );
      },
      call,
    );
  }

  function alarm(request: AlarmRequest, call: UnaryCall, encodedBytes: number): void {
    const reply = (alarms: Alarms): void =>
      call.reply(
        AlarmResponse.encode({
          header: header.encode(store.revision),
          alarms: alarms.map(({ memberId, alarm: type }) => ({ memberID: memberId, alarm: type })),
        }),
      );
    const changes =
      request.action === AlarmAction.DEACTIVATE ||
      (request.action === AlarmAction.ACTIVATE && request.alarm !== AlarmType.NONE);
    if (changes) {
      const { action, memberID: memberId, alarm: type } = request;
      member.propose(
        { kind: 'alarm', action, memberId, alarm: type },
        encodedBytes,
        call.deadlineMs,
        (error, outcome) => {
          if (error !== null) fail(call, error);
          else reply(outcome?.kind === 'alarm' ? outcome.alarms : []);
        },
      );
      return;
    }
    member.confirmRead(call.deadlineMs, (error) => {
      if (error !== null) fail(call, error);
      // As in etcd, where the list takes a log entry. `etcdctl endpoint health` has nothing else to go by.
      else if (member.isLogHung) refuse(call, 'REQUEST_TIMED_OUT');
      else reply(request.action === AlarmAction.GET ? alarmsOfType(member.alarms(), request.alarm) : []);
    });
  }

  function defragment(done: Done): void {
    let ended: ReturnType<typeof onDefragment> | undefined;
    // The store asks once it has removed what was compacted, which may be what makes the copy fit.
    const beforeCopy = (): Error | null => {
      if (wouldCopyFillDisk()) return new NoRoomForCopyError();
      ended = onDefragment();
      return null;
    };
    store.defragment((error) => {
      ended?.(error === null);
      done(error);
    }, beforeCopy);
  }

  function moveLeader({ targetID }: MoveLeaderRequest, call: UnaryCall): void {
    member.cluster.moveLeader(targetID, call.deadlineMs, (error) => {
      if (error !== null) fail(call, error);
      else call.reply(MoveLeaderResponse.encode({}));
    });
  }

  /** Validates, starts or cancels a downgrade (sem-194, sem-195). */
  function downgrade({ action, version }: DowngradeRequest, call: UnaryCall): void {
    const what = DOWNGRADE_ACTIONS.get(action);
    if (what === undefined) {
      refuse(call, 'UNKNOWN_METHOD');
      return;
    }
    member.cluster.downgrade(what, version, call.deadlineMs, (error, clusterVersion) => {
      if (error !== null) fail(call, error);
      else {
        call.reply(
          DowngradeResponse.encode({ header: header.encode(store.revision), version: clusterVersion }),
        );
      }
    });
  }

  const Maintenance = services['etcdserverpb.Maintenance'];
  return [
    unaryRoute(member, Maintenance.Status, (_request, call) =>
      call.reply(appendOwnStatus(encodeStatus(member, header), ownStatus())),
    ),
    unaryRoute(member, Maintenance.Hash, hash),
    unaryRoute(member, Maintenance.HashKV, hashKv),
    unaryRoute(member, Maintenance.Alarm, alarm),
    unaryRoute(member, Maintenance.Defragment, (_request, call) =>
      // etcd sends this response without a header (sem-003).
      defragment((error) => (error === null ? call.reply(DefragmentResponse.encode({})) : fail(call, error))),
    ),
    unaryRoute(member, Maintenance.MoveLeader, moveLeader),
    unaryRoute(member, Maintenance.Downgrade, downgrade),
    ...otherMemberHandlers(member, header, {
      status: () => ({ status: encodeStatus(member, header), build: ownStatus().build }),
      metrics: readMetrics,
      defragment,
    }),
  ];
}

/** Reports local state only (sem-189). */
function encodeStatus(member: ServedMember, header: ResponseHeader): Uint8Array {
  const { totalBytes, inUseBytes } = member.store.sizes();
  const errors = member.alarms().map(alarmText);
  if (member.isLogHung) errors.unshift(LOG_HUNG);
  if (member.leader === 0n) errors.unshift(errorFacts.NO_LEADER.message);
  return StatusResponse.encode({
    header: header.encode(member.store.revision),
    version: etcdApi.version,
    dbSize: totalBytes,
    leader: member.leader,
    raftIndex: member.committedIndex,
    raftTerm: member.term,
    raftAppliedIndex: member.appliedIndex,
    errors,
    dbSizeInUse: inUseBytes,
    isLearner: member.isLearner,
    storageVersion: etcdApi.storageVersion,
    dbSizeQuota: member.limits.quotaBytes,
    downgradeInfo:
      member.downgradeTarget === null ? {} : { enabled: true, targetVersion: member.downgradeTarget },
  });
}

const DOWNGRADE_ACTIONS = new Map([
  [DowngradeAction.VALIDATE as number, 'validate'],
  [DowngradeAction.ENABLE, 'enable'],
  [DowngradeAction.CANCEL, 'cancel'],
] as const);

/** All alarms for NONE; the member named in the request does not matter (sem-181). */
function alarmsOfType(alarms: Alarms, type: number): Alarms {
  return type === AlarmType.NONE ? alarms : alarms.filter(({ alarm }) => alarm === type);
}

/** An alarm in protobuf's text format (sem-190). */
function alarmText({ memberId, alarm }: Alarms[number]): string {
  const member = memberId === 0n ? [] : [`memberID:${memberId}`];
  const type = alarm === AlarmType.NONE ? [] : [`alarm:${enumName(AlarmType, alarm) ?? alarm}`];
  return [...member, ...type].join(' ');
}
