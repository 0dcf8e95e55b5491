/** `quorate pod`, `resize` and `roll`, which the Helm chart runs. */
import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ConfigError, findFlag, parseValue, UsageError } from '@quorate/server';
import type { PemPair } from '@quorate/server/pki';
import type { Flags, SetupFolder } from '../folder.ts';
import { numberOf, PORTS, parse, text, type Values } from '../options.ts';
import { Kubernetes } from './kubernetes.ts';
import { MAX_REPLICAS, type PodSet } from './pod-set.ts';
import { preparePod } from './prepare.ts';
import { resize } from './resize.ts';
import { roll } from './roll.ts';

const LIST = { type: 'string', multiple: true, default: [] as string[] } as const;
const SET = { ...PORTS, hosts: text(''), replicas: text(), 'authority-dir': text('') };
const POD = {
  ...SET,
  name: text(''),
  'key-dir': text(''),
  'metrics-port': text('2381'),
  'other-host': LIST,
  flag: LIST,
};
const OPTIONS = {
  pod: POD,
  resize: { ...SET, 'former-replicas': text('') },
  roll: {
    ...SET,
    statefulset: text(''),
    'api-host': text(''),
    'api-port': text('443'),
    'account-dir': text('/var/run/secrets/kubernetes.io/serviceaccount'),
  },
};

/** @returns the configuration file to serve with, or null if the command is done */
export async function runPodCommand(
  folder: SetupFolder,
  command: keyof typeof OPTIONS,
  words: string[],
): Promise<string | null> {
  const { values, lists } = parse(words, OPTIONS[command], 0);
  const set = podSetOf(values);
  if (command === 'resize') {
    await resize(folder, set, Number(values['former-replicas']));
    return null;
  }
  if (command === 'roll') {
    const kubernetes = new Kubernetes(
      values['api-host']!,
      numberOf(values, 'api-port', 65_535),
      values['account-dir']!,
    );
    await roll(folder, set, kubernetes, values.statefulset!);
    return null;
  }
  const ordinal = /-(\d+)$/.exec(values.name!)?.[1];
  if (ordinal === undefined) throw new UsageError("--name must end with the pod's ordinal, as in quorate-0");
  if (!values['key-dir']) throw new UsageError('--key-dir must name a folder that ends with the pod');
  await preparePod(folder, set, {
    name: values.name!,
    ordinal: Number(ordinal),
    keyDirectory: resolve(values['key-dir']),
    metricsPort: numberOf(values, 'metrics-port', 65_535),
    otherHosts: lists['other-host']!,
    flags: flagsOf(lists.flag!),
  });
  return folder.configFile;
}

function podSetOf(values: Values): PodSet {
  if (!values.hosts!.includes('{n}'))
    throw new UsageError("--hosts must have {n} in place of a pod's ordinal");
  const authority = (name: string): PemPair => {
    const [cert, key] = ['crt', 'key'].map((kind) =>
      readFileSync(join(values['authority-dir']!, `${name}.${kind}`), 'utf8'),
    );
    if (createPrivateKey(key!).asymmetricKeyType !== 'ec')
      throw new ConfigError(`${name}.key must be a P-256 key`);
    return { cert: cert!, key: key! };
  };
  return {
    replicas: numberOf(values, 'replicas', MAX_REPLICAS),
    hosts: values.hosts!,
    clientPort: numberOf(values, 'client-port', 65_535),
    peerPort: numberOf(values, 'peer-port', 65_535),
    authorities: { 'peer-ca': authority('peer-ca'), 'client-ca': authority('client-ca') },
    say: (line) => process.stderr.write(`${line}\n`),
  };
}

/** A mistake is refused before the pod joins, since a learner that cannot start holds up the others. */
function flagsOf(settings: readonly string[]): Flags {
  const pairs = settings.map((setting) => {
    const [, name = '', value = ''] = /^(.*?)=(.*)$/s.exec(setting) ?? [];
    const flag = findFlag(name);
    if (flag === undefined) throw new UsageError(`--flag takes NAME=VALUE, and no flag is named "${name}"`);
    try {
      const parsed = parseValue(flag, value);
      // A configuration file has types, and counts a duration in nanoseconds.
      if (typeof parsed === 'number')
        return [name, flag.kind === 'duration' ? Math.round(parsed * 1e6) : parsed];
      return [name, typeof parsed === 'boolean' ? parsed : value];
    } catch (error) {
      throw new UsageError(`--flag=${name}: ${(error as Error).message}`);
    }
  });
  return Object.fromEntries(pairs);
}
