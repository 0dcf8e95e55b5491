import type { HardState, RaftConfig, RawNode } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { Applier, ReplicatedState } from '../apply/applier.ts';
import type { MemberInfo } from '../cluster/members.ts';
import type { ActivityMetrics } from '../http/metrics/activity.ts';
import type { Histogram } from '../http/metrics/histogram.ts';
import type { StateHash } from '../integrity/state-hash.ts';
import type { Lessor } from '../lease/lessor.ts';
import type { Network } from '../transport/network.ts';
import type { DataFolder } from './data-folder.ts';
import type { Markers } from './markers.ts';
import type { MemberIdentity } from './member-config.ts';

/** What `startMember` opened and recovered. The member takes ownership and closes it all when it ends. */
export interface MemberResources {
  readonly identity: MemberIdentity;
  readonly folder: DataFolder;
  readonly wal: Wal;
  /** Those beside the log. */
  readonly logMarkers: Markers;
  readonly hardState: HardState;
  readonly state: ReplicatedState & { readonly leases: Lessor; readonly stateHash: StateHash };
  readonly applier: Applier;
  readonly network: Network;
  /** Peers to connect to until the member list has been applied. */
  readonly initialPeers: readonly MemberInfo[];
  /** Members that are never contacted, although their forced removal has yet to be applied. */
  readonly abandoned: ReadonlySet<bigint>;
  readonly commitSeconds: Histogram;
  readonly activity: ActivityMetrics;
  readonly createNode: (config: RaftConfig) => RawNode;
}
