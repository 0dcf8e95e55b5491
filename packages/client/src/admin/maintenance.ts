/**
 * The Maintenance service. Except for alarms, each call concerns only the member that answers it, so use a
 * client with a single endpoint.
 */

import { AlarmRequest_AlarmAction as Action, AlarmType, services } from '@quorate/proto';
import { checkId, checkInt64, toCount } from '../base/bytes.ts';
import { type CallOptions, callOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type Header, toHeader } from '../base/response.ts';
import { QUORATE } from '../rpc/own-service.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';
import { readStream } from '../rpc/server-stream.ts';

const MaintenanceService = services['etcdserverpb.Maintenance'];

export interface Status {
  readonly header: Header;
  /** The etcd release whose API the member serves. */
  readonly version: string;
  readonly dbSizeBytes: number;
  readonly dbSizeInUseBytes: number;
  readonly dbSizeQuotaBytes: number;
  /** Id of the leader it knows; 0 for none. */
  readonly leader: bigint;
  readonly isLearner: boolean;
  readonly raftIndex: number;
  readonly raftAppliedIndex: number;
  readonly raftTerm: number;
  readonly errors: readonly string[];
  readonly storageVersion: string;
  readonly downgrade: { readonly enabled: boolean; readonly targetVersion: string };
}

export type AlarmKind = 'NONE' | 'NOSPACE' | 'CORRUPT';

export interface Alarm {
  readonly memberId: bigint;
  /** A kind that this version does not know is given as its number. */
  readonly kind: AlarmKind | number;
}

/** What a member asks its operator to mend. */
export interface MemberWarning {
  /** `compaction` if history is filling the database, or `backups`. */
  readonly check: string;
  /** Whole sentences, which for `compaction` say when the database will be full. */
  readonly problem: string;
  readonly advice: string;
}

export interface HashKv {
  readonly header: Header;
  readonly hash: number;
  readonly compactRevision: number;
  readonly hashRevision: number;
}

/** A piece of a snapshot. */
export interface SnapshotPart {
  /** Bytes of the file that follow this piece; the checksum is not counted. */
  readonly remainingBytes: number;
  /** The last piece holds the SHA-256 of all others, and forms the final 32 bytes of a snapshot file. */
  readonly bytes: Uint8Array;
  /** Storage version of the file; empty from servers before 3.6. */
  readonly version: string;
}

function alarmKind(value: number): AlarmKind | number {
  const names = Object.keys(AlarmType) as AlarmKind[];
  return names.find((name) => AlarmType[name] === value) ?? value;
}

/**
 * Except for alarms, each call concerns only the member that answers it, so use a client with one endpoint.
 */
export class Maintenance {
  readonly #rpc: RpcClient;

  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /** The version, database size and raft state of the member that answers. */
  async status(options: CallOptions = {}): Promise<Status> {
    const s = await this.#rpc.unary(MaintenanceService.Status, {}, 'read', callOptions(options));
    return printable({
      header: toHeader(s.header),
      version: s.version,
      dbSizeBytes: toCount(s.dbSize),
      dbSizeInUseBytes: toCount(s.dbSizeInUse),
      dbSizeQuotaBytes: toCount(s.dbSizeQuota),
      leader: s.leader,
      isLearner: s.isLearner,
      raftIndex: toCount(s.raftIndex),
      raftAppliedIndex: toCount(s.raftAppliedIndex),
      raftTerm: toCount(s.raftTerm),
      errors: s.errors,
      storageVersion: s.storageVersion,
      downgrade: {
        enabled: s.downgradeInfo?.enabled ?? false,
        targetVersion: s.downgradeInfo?.targetVersion ?? '',
      },
    });
  }

  /** What the member that answers finds wrong with its store and its backup. Needs root, and Quorate. */
  async warnings(options: CallOptions = {}): Promise<readonly MemberWarning[]> {
    const { warnings } = await this.#rpc.unary(QUORATE.Warnings, {}, 'read', callOptions(options));
    return warnings.map(({ check, problem, advice }) => ({ check, problem, advice }));
  }

  /** Hash of the whole database file: for tests; not comparable between members. */
  async hash(options: CallOptions = {}): Promise<{ header: Header; hash: number }> {
    const { header, hash } = await this.#rpc.unary(MaintenanceService.Hash, {}, 'read', callOptions(options));
    return { header: toHeader(header), hash };
  }

  /** Hash of every record up to `revision` (0 for now): equal on members with equal data and compaction. */
  async hashKv(revision: number | bigint = 0, options: CallOptions = {}): Promise<HashKv> {
    const request = { revision: checkInt64(revision) };
    const response = await this.#rpc.unary(MaintenanceService.HashKV, request, 'read', callOptions(options));
    return {
      header: toHeader(response.header),
      hash: response.hash,
      compactRevision: toCount(response.compactRevision),
      hashRevision: toCount(response.hashRevision),
    };
  }

  /** The alarms of all members. */
  async alarms(options: CallOptions = {}): Promise<readonly Alarm[]> {
    const request = { action: Action.GET, memberID: 0, alarm: AlarmType.NONE };
    const { alarms } = await this.#rpc.unary(MaintenanceService.Alarm, request, 'read', callOptions(options));
    return alarms.map((one) => printable({ memberId: one.memberID, kind: alarmKind(one.alarm) }));
  }

  /** Clears the given alarm, or all alarms. @returns the alarms that were cleared */
  async disarm(alarm?: Alarm, options: CallOptions = {}): Promise<readonly Alarm[]> {
    const targets = alarm ? [alarm] : await this.alarms(options);
    const disarmed: Alarm[] = [];
    for (const { memberId, kind } of targets) {
      const request = {
        action: Action.DEACTIVATE,
        memberID: checkId(memberId),
        alarm: typeof kind === 'number' ? kind : AlarmType[kind],
      };
      const { alarms } = await this.#rpc.unary(
        MaintenanceService.Alarm,
        request,
        'write',
        callOptions(options),
      );
      disarmed.push(
        ...alarms.map((one) => printable({ memberId: one.memberID, kind: alarmKind(one.alarm) })),
      );
    }
    return disarmed;
  }

  /** Shrinks the member's database file. The member may be slow or unresponsive meanwhile. */
  async defragment(options: CallOptions = {}): Promise<void> {
    await this.#rpc.unary(MaintenanceService.Defragment, {}, 'write', callOptions(options));
  }

  /**
   * The member's database as a file that etcd's tools restore from. Ends the call when it is not read to its
   * end.
   */
  async *snapshot(options: CallOptions = {}): AsyncGenerator<SnapshotPart, void, void> {
    for await (const part of readStream(
      this.#rpc,
      MaintenanceService.Snapshot,
      {},
      'read',
      callOptions(options),
    )) {
      yield { remainingBytes: toCount(part.remainingBytes), bytes: part.blob, version: part.version };
    }
  }
}
