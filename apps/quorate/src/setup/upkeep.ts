/** What a member with `--setup-dir` does besides serving: it renews its certificates, and ends its setup. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, ClientError } from '@quorate/client';
import { ConfigError, type Logger, type ServerConfig } from '@quorate/server';
import { type Flags, holdsData, SetupFolder } from './folder.ts';
import { invite } from './invitation.ts';
import { promoteLearner, unless } from './membership.ts';

const HOUR_MS = 60 * 60_000;
const RENEWAL_CHECK_MS = HOUR_MS;
const RETRY_MS = 500;
export const INVITATION_VALIDITY_MS = HOUR_MS;

/**
 * Without its data, the founder's configuration would make an empty cluster without authentication, which
 * all clients trust.
 * @throws ConfigError
 */
export function refuseLostData(setupDirectory: string, { dataDir }: ServerConfig): void {
  const folder = new SetupFolder(setupDirectory);
  if (folder.unfinished !== null || holdsData(dataDir)) return;
  throw new ConfigError(
    `this member has run before, but ${dataDir} holds no data. Put the data back, or restore a backup there. ` +
      `To replace the member instead, run \`quoratectl member remove\` on another, erase ${folder.path}, and join again`,
  );
}

/** The first check precedes the start, since the certificates may have expired while the member was down. */
export async function keepRenewing(setupDirectory: string, log: Logger): Promise<void> {
  const { pki } = new SetupFolder(setupDirectory);
  const renew = async (): Promise<void> => {
    try {
      const names = await pki.renewDue();
      if (names.length > 0) log.log('info', 'renewed certificates', { names });
    } catch (error) {
      log.log('error', 'certificates could not be renewed', { error });
    }
  };
  await renew();
  setInterval(renew, RENEWAL_CHECK_MS).unref();
}

/** Each step may be repeated, so a member that crashes here goes on at its next start. Never rejects. */
export async function finishSetup(setupDirectory: string, config: ServerConfig, log: Logger): Promise<void> {
  try {
    const folder = new SetupFolder(setupDirectory);
    const { unfinished } = folder;
    if (unfinished === null) return;
    {
      await using client = folder.connectAsRoot(
        unfinished.kind === 'join' ? unfinished.endpoints : undefined,
      );
      const step =
        unfinished.kind === 'join'
          ? () => promoteLearner(client, BigInt(`0x${unfinished.memberId}`))
          : () => enableAuth(client);
      await untilDone(step, log);
    }
    folder.markFinished();
    log.log('info', unfinished.kind === 'join' ? 'joined the cluster as a voter' : 'authentication is on');
    if (unfinished.kind !== 'init' || unfinished.invitations === 0) return;
    await invite(folder, {
      count: unfinished.invitations,
      port: unfinished.invitePort,
      validityMs: INVITATION_VALIDITY_MS,
      flags: inheritedFlags(config),
      print: (text) => process.stdout.write(text),
    });
  } catch (error) {
    log.log('error', 'the setup could not be finished', { error });
  }
}

/** Without compaction a database fills up, and few programs read history that is older than a day. */
export const DEFAULT_FLAGS: Flags = { 'auto-compaction-retention': '24h' };

/**
 * A new member backs up as the one that invites it does. It also gets that one's retention and quota, since
 * any member may compact the history of all, or raise the alarm that stops their writes.
 */
export function inheritedFlags({ autoCompaction, quotaBytes, backup }: ServerConfig): Flags {
  return {
    ...compactionFlags(autoCompaction),
    ...(quotaBytes !== 0 && { 'quota-backend-bytes': quotaBytes }),
    ...(backup && { 'backup-to': backup.locationText, 'backup-encrypt-to': backup.recipients.join() }),
  };
}

function compactionFlags(policy: ServerConfig['autoCompaction']): Flags {
  if (policy === null) return {};
  if (policy.mode === 'revision')
    return { 'auto-compaction-mode': 'revision', 'auto-compaction-retention': `${policy.retainedRevisions}` };
  const { periodMs } = policy;
  return {
    'auto-compaction-retention': periodMs % HOUR_MS === 0 ? `${periodMs / HOUR_MS}h` : `${periodMs}ms`,
  };
}

async function untilDone(step: () => Promise<void>, log: Logger): Promise<void> {
  for (let last = ''; ; await sleep(RETRY_MS)) {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      if (error.code !== last) log.log('info', 'waiting to finish the setup', { reason: error.message });
      last = error.code;
    }
  }
}

/** Until then, only root has a certificate. */
async function enableAuth({ auth }: Client): Promise<void> {
  await auth.addUser('root', null).catch(unless('USER_ALREADY_EXIST'));
  await auth.addRole('root').catch(unless('ROLE_ALREADY_EXIST'));
  await auth.grantRole('root', 'root');
  await auth.enable();
}
