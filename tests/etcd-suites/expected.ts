/** The tests of etcd that fail here, by their cause. A name is the test's package, a colon, and the test. */

export interface Cause {
  readonly why: string;
  /** The page below `docs/`, and its heading, that describe a deliberate difference. */
  readonly docs?: string;
  readonly tests: readonly string[];
}

export const EXPECTED: readonly Cause[] = [
  {
    why: "It opens or changes etcd's files.",
    tests: [
      'e2e:TestBreakConsistentIndexNewerThanSnapshot',
      'e2e:TestCompactHashCheckDetectCorruption',
      'e2e:TestCompactHashCheckDetectCorruptionWithFeatureGate',
      'e2e:TestEtcdCorruptHash',
      'e2e:TestEtctlutlMigrate',
      'e2e:TestForceNewCluster_BackendConsistentIndexAheadOfWAL',
      'e2e:TestForceNewCluster_MemberCount',
      'e2e:TestHTTPLivezReadyzHandler/corrupt',
      'e2e:TestPeriodicCheckDetectsCorruption',
      'e2e:TestRestoreCompactionRevBump',
      'integration/clientv3:TestMaintenanceSnapshotErrorInflight',
      'integration/clientv3:TestMaintenanceSnapshotWithVersionErrorInflight',
      'integration:TestV3CorruptAlarm',
      'integration:TestV3CorruptAlarmWithLeaseCorrupted',
    ],
  },
  {
    why: "It waits for a line of etcd's log, or for etcd's words for a wrong flag.",
    tests: [
      'e2e:TestBootstrapDefragFlag',
      'e2e:TestCompactHashCheckDetectCorruptionInterrupt',
      'e2e:TestCompactHashCheckDetectCorruptionInterruptWithFeatureGate',
      'e2e:TestConnectionRejectMessage',
      'e2e:TestEtcdDeprecatedFlags',
      'e2e:TestEtcdListenMetricsURLsWithMissingClientTLSInfo',
      'e2e:TestServerJsonLogging',
      'e2e:TestSnapshotCatchupEntriesFlag',
      'e2e:TestV2DeprecationEnforceDefaultValue',
      'e2e:TestWarningApplyDuration',
    ],
  },
  {
    why: "It calls into etcd's server, which it expects in its own process.",
    tests: [
      'integration/clientv3:TestMaintenanceSnapshotFromServerClient',
      'integration:TestCompactHashCheck',
      'integration:TestCompactHashCheckDetectCorruption',
      'integration:TestFirstCommitNotification',
      'integration:TestPeriodicCheck',
      'integration:TestPeriodicCheckDetectsCorruption',
      'integration:TestRemoveMember',
    ],
  },
  {
    why: "It sets a quota of a few pages, which suits the size of etcd's file.",
    tests: ['common:TestAlarm'],
  },
  {
    why: "It needs a file of etcd's repository that the module lacks, or an address other than loopback.",
    tests: ['e2e:TestEtcdExampleConfig', 'e2e:TestEtcdPeerLocalAddr'],
  },
  {
    why: 'It expects metrics that have no counterpart, and one that needs `--metrics=extensive` here.',
    docs: 'operations/monitoring.md#Metrics without a counterpart',
    tests: ['e2e:TestNoMetricsMissing'],
  },
  {
    why: 'It needs the effect of a setting that has no counterpart.',
    docs: 'operations/configuration.md#Settings without a counterpart',
    tests: ['e2e:TestV2DeprecationNotYet'],
  },
  {
    why: 'It expects a new cluster to form without one of its initial members.',
    docs: 'compatibility.md#Starts that would make another cluster',
    tests: ['e2e:TestEtcdPeerCNAuth', 'e2e:TestEtcdPeerMultiCNAuth', 'e2e:TestEtcdPeerNameAuth'],
  },
  {
    why: "It expects a watch's whole replay in one response, or the store's revision in each header.",
    docs: 'compatibility.md#How much a watch gets at once',
    tests: [
      'integration/clientv3/watch:TestV3WatchProgressWaitsForSync',
      'integration/clientv3/watch:TestWatchFragmentDisable',
      'integration/clientv3/watch:TestWatchFragmentDisableWithGRPCLimit',
    ],
  },
  {
    why: 'It expects the hash from before a compaction.',
    docs: 'compatibility.md#The hash at the revision of a compaction',
    tests: ['integration/clientv3:TestCompactionHash'],
  },
  {
    why: 'It reads from a member that has restarted without a quorum, and has not caught up.',
    docs: 'compatibility.md#Smaller differences',
    tests: [
      'integration/clientv3:TestDetectKvOrderViolation',
      'integration/clientv3:TestDetectTxnOrderViolation',
    ],
  },
];
