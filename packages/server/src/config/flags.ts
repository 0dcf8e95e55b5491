/**
 * Every server flag, as data. The command line, environment variables, the configuration file and `--help`
 * all read this table. The names are those of etcd 3.7; flags that 3.7 removed are unknown here too.
 */

export type FlagKind =
  'string' | 'strings' | 'bool' | 'int' | 'uint' | 'uint32' | 'duration' | 'urls' | 'choice';

export interface Flag {
  readonly name: string;
  readonly kind: FlagKind;
  /** As it would be written on the command line. */
  readonly defaultText: string;
  /** etcd's key path in the configuration file, which takes the flag's name too. Null for a command. */
  readonly filePath: readonly string[] | null;
  readonly support: 'used' | 'ignored' | 'refused';
  readonly help: string;
  readonly group: string;
}

/**
 * `fileKey` is the dotted path in the configuration file: the flag's name by default, null if it has none.
 */
const define =
  (support: Flag['support']) =>
  <Kind extends FlagKind>(kind: Kind, defaultText: string, help: string, fileKey?: string | null) => ({
    kind,
    defaultText,
    help,
    fileKey,
    support,
  });

const used = define('used');
/** A value other than the default is an error. The help text says what to do instead. */
const refused = define('refused');
/** A value other than the default logs a warning. The help text says why the flag has no effect. */
const ignored = define('ignored');

// biome-ignore format: a table reads better with one row per flag
const GROUPS = {
  member: {
    name: used('string', 'default', 'Name of this member.'),
    'data-dir': used('string', '', 'Folder for all data. Default: NAME.etcd.'),
    'wal-dir': used('string', '', 'Folder for the log alone, when it should be elsewhere.'),
    'snapshot-count': used('uint', '10000', 'Entries between two snapshot markers in the log.'),
    'snapshot-catchup-entries': used('uint', '5000',
      'Entries kept for members that lag behind. At 5000, up to 256 MiB on followers; more on a leader.'),
    'heartbeat-interval': used('uint', '100', 'Milliseconds between heartbeats of the leader.'),
    'election-timeout': used('uint', '1000',
      'Milliseconds without a leader before an election; at least 5 heartbeats.'),
    'initial-election-tick-advance': used('bool', 'true',
      'Whether a member with pre-vote campaigns as soon as it reaches a quorum.'),
    'listen-peer-urls': used('urls', 'http://localhost:2380', 'Where other members connect.'),
    'listen-client-urls': used('urls', 'http://localhost:2379',
      'Where clients connect: http[s]://IP:PORT or unix[s]:///PATH, separated by commas.'),
    'listen-client-http-urls': used('urls', '', 'Listeners for HTTP alone.'),
    'max-snapshots': ignored('uint', '5',
      'No snapshot files accumulate, because the database is the snapshot.'),
    'max-wals': ignored('uint', '5',
      'Log segments are deleted once unneeded; see --snapshot-catchup-entries.'),
    'memory-mlock': refused('bool', 'false',
      'Remove it and keep the member in RAM by its cgroup (MemorySwapMax=0 and MemoryMin= in systemd).'),
    'quota-backend-bytes': used('int', '0',
      'Size of the database at which writes are refused, such as 8GiB. 0: 2 GiB, negative: no limit.'),
    'backend-bbolt-freelist-type': ignored('string', 'map',
      'The database is LMDB, which has one kind of free list.'),
    'backend-batch-interval': ignored('duration', '0s',
      'The database is written in the background, every second or 2 MiB.'),
    'backend-batch-limit': ignored('int', '0',
      'The database is written in the background, every second or 2 MiB.'),
    'max-txn-ops': used('uint', '128', 'Operations in one list of a transaction.'),
    'max-request-bytes': used('uint', '1572864', 'Largest request; messages may be 512 KiB larger.'),
    'max-concurrent-streams': used('uint32', '4294967295', 'Calls that one connection may have open. 0 and the default: 100,000.'),
    'grpc-keepalive-min-time': used('duration', '5s', 'Shortest time between pings of a client.'),
    'grpc-keepalive-interval': used('duration', '2h', 'Silence after which a client is pinged. 0: never.'),
    'grpc-keepalive-timeout': used('duration', '20s', 'Time to answer such a ping.'),
    'transport-threads': used('int', '-1',
      'Threads for client connections, at most 64. -1: none below four cores, else up to four as needed.'),
    'socket-reuse-port': used('bool', 'false', 'Set SO_REUSEPORT on TCP listeners.',
      'socket-options.reuse-port'),
    'socket-reuse-address': ignored('bool', 'false', 'SO_REUSEADDR is always set.',
      'socket-options.reuse-address'),
    'enable-grpc-gateway': used('bool', 'true', 'Serve the JSON gateway.'),
    console: used('choice', 'on', 'The web console at /console: "on", "read-only" or "off".'),
    'raft-read-timeout': ignored('duration', '5s',
      'The timeouts of peer connections follow --election-timeout.'),
    'raft-write-timeout': ignored('duration', '5s',
      'The timeouts of peer connections follow --election-timeout.'),
    'feature-gates': used('string', '', 'Switches, as NAME=true,NAME=false; listed below.'),
  },
  clustering: {
    'initial-advertise-peer-urls': used('urls', 'http://localhost:2380',
      'Own peer URLs, as told to the cluster.'),
    'initial-cluster': used('string', 'default=http://localhost:2380',
      'Members of a new cluster: NAME=URL,NAME=URL.'),
    'initial-cluster-state': used('choice', 'new',
      '"new" or "existing"; without meaning once the member has data.'),
    'initial-cluster-min-members': used('uint', '0',
      'Initial members that must be there to form a new cluster; at least a majority. 0: all.'),
    'initial-cluster-token': used('string', 'etcd-cluster', 'Tells clusters apart; part of their ids.'),
    'advertise-client-urls': used('urls', 'http://localhost:2379',
      'Own client URLs, as told to clients. Needed when listen-client-urls is given.'),
    'discovery-fallback': used('choice', 'exit', 'What to do when discovery fails; only "exit".'),
    'discovery-token': used('string', '', 'Name of the new cluster in the discovery service.',
      'discovery-config.token'),
    'discovery-endpoints': used('strings', '',
      'Endpoints of an existing cluster that acts as the discovery service.',
      'discovery-config.client.endpoints'),
    'discovery-dial-timeout': used('duration', '2s', 'Discovery: dial timeout.',
      'discovery-config.client.dial-timeout'),
    'discovery-request-timeout': used('duration', '5s', 'Discovery: request timeout.',
      'discovery-config.client.request-timeout'),
    'discovery-keepalive-time': ignored('duration', '2s',
      'Discovery keeps no idle connection; see --discovery-request-timeout.',
      'discovery-config.client.keepalive-time'),
    'discovery-keepalive-timeout': ignored('duration', '6s',
      'Discovery keeps no idle connection; see --discovery-request-timeout.',
      'discovery-config.client.keepalive-timeout'),
    'discovery-insecure-transport': used('bool', 'true', 'Discovery: without TLS.',
      'discovery-config.client.secure.insecure-transport'),
    'discovery-insecure-skip-tls-verify': used('bool', 'false', 'Discovery: do not verify server cert.',
      'discovery-config.client.secure.insecure-skip-tls-verify'),
    'discovery-cert': used('string', '', 'Discovery: client cert file.',
      'discovery-config.client.secure.cert'),
    'discovery-key': used('string', '', 'Discovery: client key file.', 'discovery-config.client.secure.key'),
    'discovery-cacert': used('string', '', 'Discovery: CA file.', 'discovery-config.client.secure.cacert'),
    'discovery-user': used('string', '', 'Discovery: user[:password].',
      'discovery-config.client.auth.username'),
    'discovery-password': used('string', '', 'Discovery: password.',
      'discovery-config.client.auth.password'),
    'discovery-srv': used('string', '', 'DNS SRV domain for bootstrap.'),
    'discovery-srv-name': used('string', '', 'Suffix of SRV service name (etcd-server[-ssl]-NAME).'),
    'strict-reconfig-check': used('bool', 'true', 'Refuse changes of members that endanger the quorum.'),
    'pre-vote': used('bool', 'true', 'Ask before an election whether it could be won.'),
  },
  'auto-compaction': {
    'auto-compaction-mode': used('string', 'periodic', '"periodic" or "revision".'),
    'auto-compaction-retention': used('string', '0',
      'What automatic compaction keeps: a duration, revisions such as 1000rev, or a number in the mode. 0: off.'),
  },
  space: {
    'memory-limit': used('string', '',
      'Memory for caches, queues and large calls, such as 512MB. Default: that of the container. 0: none.'),
    'auto-defrag': used('bool', 'true', 'Give free space in the database back to the file system.'),
    'auto-disarm': used('bool', 'true',
      'Clear a NOSPACE alarm when there is room again. With false it stays until disarmed, as in etcd.'),
  },
  backup: {
    'backup-to': used('string', '', 'Back up continuously to a directory or to s3://BUCKET/PREFIX.'),
    'backup-snapshot-interval': used('duration', '6h', 'Time between two snapshots in the backup.'),
    'backup-retention': used('duration', '168h', 'How far back the backup reaches. 0: no limit.'),
    'backup-retention-bytes': used('uint', '0',
      "Size of this member's backup above which its oldest history is deleted. 0: no limit."),
    'backup-encrypt-to': used('strings', '',
      'Public keys (age1...) that the backup is encrypted to. Default: none.'),
    'backup-max-backlog-bytes': used('uint', '1073741824',
      'Log kept in the data folder while the backup cannot be written.'),
  },
  security: {
    'setup-dir': used('string', '', 'The folder of `quorate init` or `join`, whose certificates the member renews.'),
    'cert-file': used('string', '', 'Certificate chain (PEM) of the client and metrics listeners.',
      'client-transport-security.cert-file'),
    'key-file': used('string', '', 'Private key of --cert-file.', 'client-transport-security.key-file'),
    'client-cert-auth': used('bool', 'false', 'Take the common name of a client certificate as the user.',
      'client-transport-security.client-cert-auth'),
    'client-cert-file': used('string', '', 'Replaces --cert-file on the connections to etcd during a live move.',
      'client-transport-security.client-cert-file'),
    'client-key-file': used('string', '', 'Private key of --client-cert-file.',
      'client-transport-security.client-key-file'),
    'client-crl-file': used('string', '', 'Revoked client certificates (CRL, DER or PEM).',
      'client-transport-security.crl-file'),
    'client-cert-allowed-cn': used('strings', '', 'A client certificate must have one of these common names.',
      'client-transport-security.allowed-cn'),
    'client-cert-allowed-hostname': used('strings', '', 'A client certificate must cover one of these hosts.',
      'client-transport-security.allowed-hostname'),
    'trusted-ca-file': used('string', '', 'Clients must present a certificate from one of these CAs.',
      'client-transport-security.trusted-ca-file'),
    'auto-tls': used('bool', 'false', 'Serve clients with a generated, self-signed certificate.',
      'client-transport-security.auto-tls'),
    'peer-cert-file': used('string', '', 'Certificate chain (PEM) presented to other members.',
      'peer-transport-security.cert-file'),
    'peer-key-file': used('string', '', 'Private key of --peer-cert-file.',
      'peer-transport-security.key-file'),
    'peer-client-cert-auth': used('bool', 'false', 'Require a certificate from members that connect.',
      'peer-transport-security.client-cert-auth'),
    'peer-client-cert-file': used('string', '', 'Replaces --peer-cert-file on outgoing connections.',
      'peer-transport-security.client-cert-file'),
    'peer-client-key-file': used('string', '', 'Private key of --peer-client-cert-file.',
      'peer-transport-security.client-key-file'),
    'peer-trusted-ca-file': used('string', '', 'Members must present a certificate from one of these CAs.',
      'peer-transport-security.trusted-ca-file'),
    'peer-auto-tls': used('bool', 'false', 'Encrypt between members without authenticating them.',
      'peer-transport-security.auto-tls'),
    'peer-cert-allowed-cn': used('strings', '', 'A peer certificate must have one of these common names.',
      'peer-transport-security.allowed-cn'),
    'peer-cert-allowed-hostname': used('strings', '', 'A peer certificate must cover one of these hosts.',
      'peer-transport-security.allowed-hostname'),
    'peer-skip-client-san-verification': used('bool', 'false',
      'Let members connect from addresses that their certificates do not name.',
      'peer-transport-security.skip-client-san-verification'),
    'peer-crl-file': used('string', '', 'Revoked peer certificates (CRL, DER or PEM).',
      'peer-transport-security.crl-file'),
    'self-signed-cert-validity': used('uint', '1', 'Years for which a generated certificate is valid.'),
    'cipher-suites': used('strings', '', 'Cipher suites of TLS 1.2, by IANA name. Default: ECDHE with AEAD.'),
    'tls-min-version': used('string', 'TLS1.2', 'Lowest TLS version: TLS1.2 or TLS1.3.'),
    'tls-max-version': used('string', '', 'Highest TLS version: TLS1.2 or TLS1.3, the default.'),
    cors: used('strings', '', 'Other origins whose web pages may use this member; * = all. Default: none.'),
    'host-whitelist': used('strings', '',
      'Allowed Host values on plain HTTP; * = all. Default: browsers only under our own or private names.'),
  },
  auth: {
    'auth-token': used('string', 'simple',
      'Token type: simple, or jwt,sign-method=..,pub-key=..,priv-key=..,ttl=.'),
    'bcrypt-cost': used('uint', '10', 'Cost of hashing a password, from 4 to 31. Less than 4: the default.'),
    'auth-token-ttl': used('uint', '300', 'Seconds for which a simple token lives without being used.'),
  },
  logging: {
    logger: used('string', 'zap', 'Only "zap", the name of the log format that is written.'),
    'log-outputs': used('strings', 'default', '"default", "stderr", "stdout", "systemd/journal" or paths.'),
    'log-level': used('string', 'info',
      'One of debug, info, warn, error, panic, fatal. SIGUSR2 toggles debug.'),
    'log-format': used('string', 'auto',
      '"json", "console", or "auto": console on a terminal and json elsewhere.'),
    'enable-log-rotation': used('bool', 'false', 'Rotate the file in --log-outputs.'),
    'log-rotation-config-json': used('string',
      '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
      'Size of a file in MiB; days and number of rotated files to keep (0: no limit).'),
    'warning-unary-request-duration': used('duration', '300ms',
      'Log slower calls, with the time of each step.'),
    'audit-log-file': used('string', '', 'Append a line of JSON for each write, denial and administrative call.'),
    'audit-log-reads': used('bool', 'false', 'Add reads to the audit log.'),
  },
  tracing: {
    'enable-distributed-tracing': used('bool', 'false', 'OpenTelemetry tracing.'),
    'distributed-tracing-address': used('string', 'localhost:4317',
      'Collector of OTLP over gRPC: HOST:PORT or a URL.'),
    'distributed-tracing-service-name': used('string', 'etcd', 'Service name.'),
    'distributed-tracing-instance-id': used('string', '', 'Instance id in traces. Default: NAME.'),
    'distributed-tracing-sampling-rate': used('int', '0',
      'Calls traced per million, besides slow ones and those that the caller traces.'),
  },
  metrics: {
    'enable-pprof': ignored('bool', 'false',
      'There is no Go runtime to profile; start with NODE_OPTIONS=--inspect instead.'),
    metrics: used('string', 'basic', 'Basic or extensive (adds histograms).'),
    'listen-metrics-urls': used('urls', '', 'Extra listeners for /metrics and health paths.'),
  },
  features: {
    'corrupt-check-time': used('duration', '0s', 'How often members compare their data. 0: never.'),
    'compact-hash-check-time': used('duration', '1m',
      'How often members compare what a compaction left, with the feature gate CompactHashCheck.'),
    'compaction-batch-limit': ignored('int', '1000',
      'Compaction runs on its own thread and paces itself by the write load.'),
    'compaction-sleep-interval': ignored('duration', '10ms',
      'Compaction runs on its own thread and paces itself by the write load.'),
    'watch-progress-notify-interval': used('duration', '10m',
      'How often watches that ask for it learn of progress; at least 100ms.'),
    'warning-apply-duration': used('duration', '100ms', 'Log and count as slow what takes longer to apply.'),
    'bootstrap-defrag-threshold-megabytes': used('uint', '0',
      'Defragment at start when this much could be won.'),
    'max-learners': used('int', '1', 'Max learner members.'),
    'downgrade-check-time': used('duration', '5s',
      'How often the leader checks the versions of the members.'),
    'hold-feature-level': used('bool', 'false',
      'Keep the features of a new release off in the whole cluster, so that the upgrade can be taken back.'),
  },
  unsafe: {
    'force-new-cluster': used('bool', 'false', 'Make a cluster of one member from its data, once. Refused while it has a quorum.'),
    'unsafe-no-fsync': used('bool', 'false',
      'Never wait for the disk: a power cut loses acknowledged writes.'),
  },
  command: {
    'config-file': used('string', '',
      'YAML or JSON file with the configuration. It replaces the variables and all flags but --force-new-cluster.', null),
    version: used('bool', 'false', 'Print the versions and exit.', null),
  },
  'service registry': {
    'enable-service-registry': used('bool', 'false',
      'Run health checks and publish healthy instances for DNS and gRPC. Set it on every member.'),
    'health-check-allow': used('strings', '',
      'Where health checks may connect: CIDR[:PORT[-PORT]], separated by commas. Default: nowhere.'),
    'listen-dns-urls': used('strings', '', 'Where to answer DNS queries: udp://IP:PORT and tcp://IP:PORT.'),
    'dns-domain': used('string', 'quorate.internal', 'The DNS zone of the services.'),
    'dns-services': used('strings', '', 'Services that DNS reveals, without a login: their names, or *.'),
  },
  v2: {
    'enable-v2': used('bool', 'false', 'Serve the v2 HTTP API of etcd 3.4 on the client URLs.'),
    'v2-deprecation': ignored('string', 'write-only', 'Since 3.7, etcd enforces the default too.'),
  },
};

type NamesIn<Group, Kind> = {
  [Name in keyof Group]: Group[Name] extends { kind: Kind } ? Name : never;
}[keyof Group];

/** The names of all flags of a kind, so that a misspelled or mistyped setting does not compile. */
export type FlagName<Kind extends FlagKind = FlagKind> = {
  [Group in keyof typeof GROUPS]: NamesIn<(typeof GROUPS)[Group], Kind>;
}[keyof typeof GROUPS];

/** Values of flags of the kind `choice`. */
export const CHOICES: Readonly<Record<string, readonly string[]>> = {
  'initial-cluster-state': ['new', 'existing'],
  'discovery-fallback': ['exit'],
  console: ['on', 'read-only', 'off'],
};

/** What a bare number means for these flags. Each also takes a size or a duration with its unit. */
export const UNITS: Readonly<Record<string, 'bytes' | 'ms' | 's'>> = {
  'quota-backend-bytes': 'bytes',
  'max-request-bytes': 'bytes',
  'backup-retention-bytes': 'bytes',
  'backup-max-backlog-bytes': 'bytes',
  'heartbeat-interval': 'ms',
  'election-timeout': 'ms',
  'auth-token-ttl': 's',
};

/** Flags from before etcd 2.0. They take no value and are ignored with a warning. */
export const OBSOLETE_FLAGS: readonly string[] = [
  'cluster-active-size',
  'cluster-remove-delay',
  'cluster-sync-interval',
  'config',
  'force',
  'max-result-buffer',
  'max-retry-attempts',
  'peer-heartbeat-interval',
  'peer-election-timeout',
  'retry-interval',
  'snapshot',
  'v',
  'vv',
  'test.coverprofile',
  'test.outputdir',
];

export const FLAGS: readonly Flag[] = Object.entries(GROUPS).flatMap(([group, flags]) =>
  Object.entries(flags).map(([name, { fileKey = name, ...flag }]) => ({
    ...flag,
    name,
    group,
    filePath: fileKey?.split('.') ?? null,
  })),
);

const byName = new Map(FLAGS.map((flag) => [flag.name, flag]));

export function findFlag(name: string): Flag | undefined {
  return byName.get(name);
}

const PROTECTING_GROUPS = ['security', 'auth', 'backup'];
const PROTECTING_NAMES =
  /^(audit-log-|discovery-(insecure|cacert|cert|key|user|password)|(hold-feature-level|console|enable-grpc-gateway|health-check-allow)$)/;

/** Whether the flag keeps somebody out, or keeps data safe. A member does not start with one ignored. */
export function protects({ name, group, support }: Flag): boolean {
  // These two only say who the member is to an etcd.
  if (name === 'client-cert-file' || name === 'client-key-file') return false;
  return support === 'used' && (PROTECTING_GROUPS.includes(group) || PROTECTING_NAMES.test(name));
}

/** `max-txn-ops` is `ETCD_MAX_TXN_OPS`. */
export function variableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;
}
