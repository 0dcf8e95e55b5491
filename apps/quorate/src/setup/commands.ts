/** `quorate init`, `quorate join` and `quorate invite`. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, isIP } from 'node:net';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { ClientError } from '@quorate/client';
import { setupDirectoryOf } from '@quorate/ctl/program';
import { parseDurationMs } from '@quorate/go-compat/flags';
import { writeBackupKey } from '@quorate/offline';
import { ConfigError, loadConfig, type ServerConfig, UsageError } from '@quorate/server';
import { type Flags, listenHostOf, type Place, SetupFolder } from './folder.ts';
import { invite } from './invitation.ts';
import { joinCluster } from './join.ts';
import { numberOf, PORTS, parse, text, type Values } from './options.ts';
import { runPodCommand } from './pod/commands.ts';
import { parseToken } from './protocol.ts';
import { DEFAULT_FLAGS, INVITATION_VALIDITY_MS, inheritedFlags } from './upkeep.ts';

const PLACE = { name: text(), host: text(), ...PORTS };
const INVITE_PORT = { 'invite-port': text('2382') };

const BACKUP_KEY = 'backup.key';

/** @returns the configuration file to serve with, or null if the command is done */
export async function runSetupCommand(
  [command, ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<string | null> {
  const folder = new SetupFolder(setupDirectoryOf(env) ?? noHome());
  if (command === 'pod' || command === 'resize') return runPodCommand(folder, command, words);
  if (command === 'invite') {
    await runInvite(folder, parse(words, { ...INVITE_PORT, count: text('1'), expires: text() }, 0).values);
    return null;
  }
  const { values, positionals } =
    command === 'join'
      ? parse(words, { ...PLACE, token: text('') }, 1)
      : parse(words, { ...PLACE, ...INVITE_PORT, members: text('3'), 'backup-to': text() }, 0);
  if (existsSync(folder.configFile)) {
    process.stderr.write(
      `${folder.path} is set up already, so its member starts as ${folder.configFile} says.\n`,
    );
    return folder.configFile;
  }
  if (existsSync(folder.dataDirectory))
    throw new ConfigError(
      `${folder.dataDirectory} exists, but ${folder.configFile} does not. Put that file back, or name another folder in QUORATE_DIR`,
    );
  const place = await placeOf(values);
  mkdirSync(folder.path, { recursive: true, mode: 0o700 });
  if (command === 'init') await runInit(folder, place, values);
  else await runJoin(folder, place, positionals[0], values);
  return folder.configFile;
}

async function runInit(folder: SetupFolder, place: Place, values: Values): Promise<void> {
  const unfinished = {
    kind: 'init',
    invitePort: numberOf(values, 'invite-port', 65_535),
    invitations: numberOf(values, 'members', 9) - 1,
  } as const;
  await folder.pki.create(place.name, [place.host], null);
  const backup = values['backup-to'] === undefined ? {} : await backupFlags(folder, values['backup-to']);
  const token = randomBytes(8).toString('hex');
  folder.markUnfinished(unfinished);
  folder.configure(place, { 'initial-cluster-token': token, ...DEFAULT_FLAGS, ...backup });
  // A mistake in the flags must not leave a folder that counts as set up.
  await configOf(folder).catch((error: unknown) => {
    for (const name of ['quorate.yaml', 'endpoint', ...('backup-to' in backup ? [BACKUP_KEY] : [])])
      rmSync(join(folder.path, name));
    throw error;
  });
}

async function backupFlags(folder: SetupFolder, location: string): Promise<Flags> {
  const keyFile = join(folder.path, BACKUP_KEY);
  // It may be the only key of another backup.
  if (existsSync(keyFile)) throw new ConfigError(`${keyFile} exists: move it away first`);
  const recipient = await writeBackupKey(keyFile);
  process.stdout.write(
    `The backup is encrypted. Move ${keyFile} off this machine: nothing else can restore it.\n`,
  );
  return {
    'backup-to': location.includes('://') ? location : resolve(location),
    'backup-encrypt-to': recipient,
  };
}

async function runJoin(
  folder: SetupFolder,
  place: Place,
  address: string | undefined,
  values: Values,
): Promise<void> {
  const token = parseToken(values.token!);
  if (address === undefined || !URL.canParse(`https://${address}`) || token === null)
    throw new UsageError(
      'join needs HOST:PORT and the whole --token, as `quorate init` or `quorate invite` printed them',
    );
  await joinCluster(folder, place, { address, ...token, warn: (line) => process.stderr.write(line) });
}

async function runInvite(folder: SetupFolder, values: Values): Promise<void> {
  if (!existsSync(folder.configFile))
    throw new ConfigError(
      `there is no member in ${folder.path}: run this where \`quorate init\` or \`quorate join\` ran`,
    );
  const isUsedUp = await invite(folder, {
    count: numberOf(values, 'count', 8),
    port: numberOf(values, 'invite-port', 65_535),
    validityMs: values.expires === undefined ? INVITATION_VALIDITY_MS : durationOf(values.expires),
    flags: inheritedFlags(await configOf(folder)),
    print: (line) => process.stdout.write(line),
  }).catch((error: Error) => {
    throw error instanceof ClientError || 'syscall' in error
      ? new ConfigError(`cannot invite: ${error.message}`)
      : error;
  });
  if (!isUsedUp) throw new ConfigError('the invitation has expired');
}

async function configOf({ configFile }: SetupFolder): Promise<ServerConfig> {
  const intent = await loadConfig(['--config-file', configFile], {});
  if (intent.kind !== 'serve') throw new ConfigError(`${configFile} does not describe a member`);
  return intent.config;
}

/** Tries the ports, since a member that cannot start would stay in the cluster as its only learner. */
async function placeOf(values: Values): Promise<Place> {
  const host = (values.host ?? hostname()).toLowerCase();
  if (isIP(host) === 0 ? !/^[a-z\d]([a-z\d.-]*[a-z\d])?$/.test(host) : /^[0.:]+$/.test(host))
    throw new UsageError(
      '--host must be the name or address at which others reach this machine, without a port',
    );
  const name = values.name ?? host;
  if (!/^[\w.:-]{1,64}$/.test(name))
    throw new UsageError('--name may have up to 64 letters, digits, dots and dashes');
  const [clientPort, peerPort] = [
    numberOf(values, 'client-port', 65_535),
    numberOf(values, 'peer-port', 65_535),
  ];
  if (clientPort === peerPort) throw new UsageError('--client-port and --peer-port must differ');
  for (const port of [clientPort, peerPort]) {
    await using probe = createServer().listen(port, listenHostOf(host));
    await once(probe, 'listening').catch(({ message }: Error) => {
      throw new ConfigError(message);
    });
  }
  return { name, host, clientPort, peerPort };
}

function durationOf(text: string): number {
  try {
    return parseDurationMs(text);
  } catch {
    throw new UsageError('--expires must be a duration, such as 30m');
  }
}

function noHome(): never {
  throw new ConfigError("neither QUORATE_DIR nor HOME is set, so the member's folder is unknown");
}
