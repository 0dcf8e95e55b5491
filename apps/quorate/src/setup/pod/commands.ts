/** `quorate pod` and `quorate resize`, which the Helm chart runs. */
import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError, findFlag, parseValue, UsageError } from '@quorate/server';
import type { PemPair } from '@quorate/server/pki';
import type { Flags, SetupFolder } from '../folder.ts';
import { numberOf, PORTS, parse, text, type Values } from '../options.ts';
import type { PodSet } from './pod-set.ts';
import { preparePod } from './prepare.ts';
import { resize } from './resize.ts';

const LIST = { type: 'string', multiple: true, default: [] as string[] } as const;
const SET = { ...PORTS, hosts: text(''), replicas: text(), 'authority-dir': text('') };
const POD = { ...SET, name: text(''), 'metrics-port': text('2381'), 'other-host': LIST, flag: LIST };

/** @returns the configuration file to serve with, or null if the command is done */
export async function runPodCommand(
  folder: SetupFolder,
  command: 'pod' | 'resize',
  words: string[],
): Promise<string | null> {
  const { values, lists } = parse(words, command === 'pod' ? POD : SET, 0);
  const set = podSetOf(values);
  if (command === 'resize') {
    await resize(folder, set);
    return null;
  }
  const ordinal = /-(\d+)$/.exec(values.name!)?.[1];
  if (ordinal === undefined) throw new UsageError("--name must end with the pod's ordinal, as in quorate-0");
  await preparePod(folder, set, {
    name: values.name!,
    ordinal: Number(ordinal),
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
    replicas: numberOf(values, 'replicas', 9),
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
