/** The output of `quorate config print`: every flag, where its value comes from, and the value in force. */

import { AUDIT_FILE } from '../data-folder/data-folder.ts';
import { readSettingsCopy } from '../data-folder/settings-copy.ts';
import { isSecretName, REDACTED, redactUrls } from '../logging/redact.ts';
import { describeSettings, ownSettings, valueInForce } from './cluster-settings.ts';
import type { ServerConfig } from './config.ts';
import { FEATURE_GATES, type GateName } from './feature-gates.ts';
import { FLAGS, type Flag, type FlagName } from './flags.ts';
import { effectiveQuotaBytes } from './member-config.ts';
import { type FlagValue, formatValue, type Settings } from './settings.ts';
import { planThreads, thisMachine } from './thread-plan.ts';

/** @param sourceOf names the origin of a flag that was given */
export function printConfig(
  settings: Settings,
  config: ServerConfig,
  sourceOf: (flag: Flag) => string,
): string {
  const effective = effectiveValues(config);
  const overridden = overriddenValues(config);
  const rows = FLAGS.filter(({ group }) => group !== 'command').map((flag) => {
    const name = flag.name as FlagName;
    const source = settings.isGiven(name) ? sourceOf(flag) : 'default';
    if (name in overridden)
      return [name, `cluster (over ${source})`, formatValue(flag, overridden[name]!)] as const;
    const given = formatValue(flag, settings.value(name));
    const value = formatValue(flag, effective[name] ?? settings.value(name));
    const note = flag.support === 'ignored' ? ' (no effect)' : value === given ? '' : ' (derived)';
    return [name, source + note, redact(name, value)] as const;
  });
  const width = (column: 0 | 1) => Math.max(...rows.map((row) => row[column].length)) + 2;
  const [nameWidth, sourceWidth] = [width(0), width(1)];
  return [['SETTING', 'SOURCE', 'VALUE'] as const, ...rows]
    .map(
      ([name, source, value]) => `${name.padEnd(nameWidth)}${source.padEnd(sourceWidth)}${value || "''"}\n`,
    )
    .join('');
}

/** Values that follow from other flags or are clamped. */
function effectiveValues(config: ServerConfig): Partial<Record<FlagName, FlagValue | undefined>> {
  const { limitBytes } = config.memory;
  return {
    'advertise-client-urls': config.advertiseClientUrls,
    'data-dir': config.dataDir,
    'initial-cluster': config.initialCluster.flatMap(({ name, peerUrls }) =>
      peerUrls.map((url) => `${name}=${url}`),
    ),
    'initial-cluster-token': config.discovery === null ? config.clusterToken : REDACTED,
    'initial-advertise-peer-urls': config.advertisedPeerUrls ?? config.peerUrls,
    'quota-backend-bytes': effectiveQuotaBytes(config.quotaBytes),
    'snapshot-count': config.snapshotCount,
    'snapshot-catchup-entries': config.snapshotCatchUpEntries,
    'max-concurrent-streams': config.maxConcurrentStreams,
    'memory-limit': Number.isFinite(limitBytes) ? limitBytes : 0,
    'transport-threads': planThreads(config.transportThreads, thisMachine(limitBytes))?.count ?? 0,
    'bcrypt-cost': config.auth.bcryptCost,
    'auth-token-ttl': config.auth.simpleTokenTtlMs / 1000,
    'log-level': config.log.level,
    'distributed-tracing-instance-id': config.tracing?.instanceId,
    'max-request-bytes': config.maxRequestBytes,
    'watch-progress-notify-interval': config.watchProgressIntervalMs,
    'warning-unary-request-duration': config.slowRequestMs,
    'feature-gates': Object.keys(FEATURE_GATES).map(
      (name) => `${name}=${config.featureGates.has(name as GateName)}`,
    ),
  };
}

/** The flags that settings of the cluster override, with the values that they give them. */
function overriddenValues(config: ServerConfig): Partial<Record<FlagName, FlagValue>> {
  const cluster = readSettingsCopy(config.dataDir);
  const own = ownSettings(config);
  const values: Partial<Record<FlagName, FlagValue>> = {};
  for (const { name, value, source } of describeSettings(own, cluster)) {
    if (source !== 'cluster') continue;
    if (name === 'auto-compaction-retention') {
      values['auto-compaction-mode'] = value.endsWith('rev') ? 'revision' : 'periodic';
      values[name] = value.replace(/rev$/, '');
    } else if (name !== 'audit-log') values[name] = valueInForce(name, own[name], cluster);
    else if (value !== 'off') {
      values['audit-log-reads'] = value === 'all';
      if (config.audit === null) values['audit-log-file'] = `${config.dataDir}/${AUDIT_FILE}`;
    }
  }
  return values;
}

function redact(name: FlagName, value: string): string {
  if (name === 'discovery-user') return value.replace(/:.*/s, `:${REDACTED}`);
  return value !== '' && isSecretName(name) ? REDACTED : redactUrls(value);
}
