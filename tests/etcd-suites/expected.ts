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
      'e2e:TestForceNewCluster_MemberCount',
      'e2e:TestPeriodicCheckDetectsCorruption',
    ],
  },
  {
    why: "It waits for a line of etcd's log, or for etcd's words for a wrong flag.",
    tests: [
      'e2e:TestBootstrapDefragFlag',
      'e2e:TestCompactHashCheckDetectCorruptionInterrupt',
      'e2e:TestCompactHashCheckDetectCorruptionInterruptWithFeatureGate',
      'e2e:TestEtcdListenMetricsURLsWithMissingClientTLSInfo',
      'e2e:TestEtcdPeerCNAuth',
      'e2e:TestEtcdPeerLocalAddr',
      'e2e:TestEtcdPeerMultiCNAuth',
      'e2e:TestEtcdPeerNameAuth',
      'e2e:TestEtcdDeprecatedFlags',
      'e2e:TestV2DeprecationEnforceDefaultValue',
      'e2e:TestConnectionRejectMessage',
      'e2e:TestWarningApplyDuration',
      'e2e:TestSnapshotCatchupEntriesFlag',
    ],
  },
  {
    why: "It needs a file of etcd's repository that the module lacks.",
    tests: ['e2e:TestEtcdExampleConfig'],
  },
];
