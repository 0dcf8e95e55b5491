/** The switches of `--feature-gates`. */
import { parseBool, ValueError } from '@quorate/go-compat/flags';
import { ConfigError } from './errors.ts';

interface FeatureGate {
  readonly stage: 'ALPHA' | 'BETA';
  readonly enabled: boolean;
  /** `ignored` and `refused` gates keep their default, and `help` says why. */
  readonly support: 'used' | 'ignored' | 'refused';
  readonly help: string;
}

// biome-ignore format: a table reads better with one row per gate
export const FEATURE_GATES = {
  StopGRPCServiceOnDefrag: { stage: 'ALPHA', enabled: false, support: 'used',
    help: 'Report NOT_SERVING to gRPC health checks during a defragmentation.' },
  InitialCorruptCheck: { stage: 'ALPHA', enabled: false, support: 'used',
    help: 'Compare data with the other members before serving.' },
  CompactHashCheck: { stage: 'ALPHA', enabled: false, support: 'used',
    help: 'Compare data with the other members after compactions.' },
  LeaseCheckpoint: { stage: 'ALPHA', enabled: true, support: 'used',
    help: 'Keep the remaining time of long leases when the leader changes.' },
  LeaseCheckpointPersist: { stage: 'ALPHA', enabled: true, support: 'used',
    help: 'Keep it across restarts too.' },
  PriorityRequest: { stage: 'ALPHA', enabled: true, support: 'ignored',
    help: 'lease expiry always has priority under overload' },
  SetMemberLocalAddr: { stage: 'ALPHA', enabled: false, support: 'refused',
    help: 'choose the source address of peer connections with a route (ip route add ... src ADDRESS)' },
  FastLeaseKeepAlive: { stage: 'BETA', enabled: true, support: 'ignored',
    help: 'leases are renewed in only one way' },
  TxnModeWriteWithSharedBuffer: { stage: 'BETA', enabled: true, support: 'ignored',
    help: 'transactions have no read buffer that could be copied' },
} satisfies Record<string, FeatureGate>;

export type GateName = keyof typeof FEATURE_GATES;

const WHOLE_STAGE = { ALPHA: 'AllAlpha', BETA: 'AllBeta' };

/** Returns the gates that are on. @throws ConfigError */
export function featureGates(text: string, warnings: string[]): ReadonlySet<GateName> {
  const given = new Map(
    text
      .split(',')
      .filter((item) => item !== '')
      .map(parseGate),
  );
  const enabled = new Set<GateName>();
  for (const [name, gate] of Object.entries(FEATURE_GATES)) {
    let isOn: boolean = gate.enabled;
    if (gate.support === 'used') isOn = given.get(name) ?? given.get(WHOLE_STAGE[gate.stage]) ?? isOn;
    else if (given.get(name) === !isOn) {
      if (gate.support === 'refused') throw new ConfigError(`remove the feature gate ${name}: ${gate.help}`);
      warnings.push(`feature gate ${name} has no effect: ${gate.help}`);
    }
    if (isOn) enabled.add(name as GateName);
  }
  return enabled;
}

function parseGate(item: string): [name: string, enabled: boolean] {
  const [name = '', value] = item.split('=').map((part) => part.trim());
  if (value === undefined) throw new ConfigError(`missing bool value for feature gate "${name}"`);
  if (!Object.hasOwn(FEATURE_GATES, name) && !Object.values(WHOLE_STAGE).includes(name)) {
    throw new ConfigError(`unrecognized feature gate: ${name}`);
  }
  try {
    return [name, parseBool(value)];
  } catch (error) {
    if (error instanceof ValueError)
      throw new ConfigError(`invalid value of feature gate ${name}: "${value}"`);
    throw error;
  }
}
