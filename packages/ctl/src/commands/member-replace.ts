/**
 * member replace: replaces a permanently failed member.
 *
 * 1. Check that neither this machine nor the other voters reach the member (unless --force), that those form
 *    a quorum without it, and that nothing foreseeable would make step 3 fail.
 * 2. Remove it.
 * 3. Add the new member as a learner.
 * 4. Wait until the operator has started it and it has caught up.
 * 5. Promote it, unless it replaces a learner.
 *
 * Removal comes first because a dead voter raises the quorum without helping to reach it. With one of three
 * dead, both survivors are needed before and after the removal, so nothing is lost. Adding a fourth voter
 * first would raise the quorum to three, and a mistake in its URLs would make the cluster unavailable. If
 * step 4 fails, the cluster runs on without the learner; finish with `member promote` or `member remove`.
 *
 * Run again after an interruption, it skips the steps that are done (`member-replace-progress.ts`).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, ClientError } from '@quorate/client/core';
import { hasCode, metricSeries, startEnvironment } from '@quorate/client/tools';
import type * as wire from '@quorate/proto';
import { services } from '@quorate/proto';
import type { Run } from '../command.ts';
import { readMetrics } from '../connection/metrics.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';
import { hex, quote } from '../text/go-values.ts';
import { listMembers, peerUrls } from './member-change.ts';
import { addCommand, lacksVoter, progressOf } from './member-replace-progress.ts';

const { MemberAdd, MemberRemove, MemberPromote } = services['etcdserverpb.Cluster'];
const { Status } = services['etcdserverpb.Maintenance'];

const PEER_URL = /^(https?:\/\/[^/]+:\d+|unixs?:\/\/.+)$/;
/** Ids are random 64-bit numbers, so a shorter word is a name. */
const MEMBER_ID = /^[0-9a-f]{12,16}$/;
const PROBE_MS = 5_000;
const PROMOTE_PAUSE_MS = 1_000;
const SETTLE_MS = 20_000;
const SETTLE_PAUSE_MS = 500;

export const replace: Run = async (context, { args, flags }) => {
  const [word] = args;
  if (word === undefined || args.length !== 1)
    throw badArgs('member replace takes one name or ID of a member');
  const peerURLs = peerUrls(flags.string('peer-urls'));
  const say = (text: string): void => context.io.stdout(`${text}\n`);
  const members = await listMembers(context);
  const given = { word, name: flags.string('name') || (MEMBER_ID.test(word) ? '' : word), peerURLs };
  const answers = async (member: wire.Member) => (await statusOf(context, member)) !== null;
  const { target, successor } = await progressOf(members, given, answers, flags.bool('force'));
  if (successor?.isLearner === false) {
    say(`Member ${hex(successor.ID)} has that peer URL, votes and answers: the replacement is done`);
    return;
  }
  const name = flags.string('name') || (target?.name ?? (successor?.name || given.name));
  if (name === '') throw badArgs('the member has no name yet: give one with --name');
  const staying = members.filter((member) => member !== target);
  if (successor === undefined) refuseIfNotAddable(name, peerURLs, staying);
  const client = await context.client(
    target === undefined
      ? members.flatMap((member) => (member.isLearner ? [] : member.clientURLs))
      : await refuseIfUnsafe(context, members, target, flags.bool('force')),
  );

  if (target === undefined) say(`Member ${word} is gone already: going on with its replacement`);
  else {
    await client.call(MemberRemove, { ID: target.ID }, 'write');
    say(`Removed member ${hex(target.ID)} (${target.name})`);
  }
  const added = successor === undefined ? await add(client, name, peerURLs) : { member: successor, members };
  const id = added.member?.ID ?? 0n;
  // A member gets its name when it has started.
  if (successor?.name) say(`Member ${hex(id)} has been added as learner, and started`);
  else {
    const start = successor === undefined ? 'Start it now' : 'Unless it runs, start it';
    say(
      `Added member ${hex(id)} as learner. ${start}, with an empty data folder (and --wal-dir, if any) and:`,
    );
    say('');
    say(startEnvironment(name, id, peerURLs, added.members, quote));
  }
  if (target?.isLearner ?? !lacksVoter(members)) {
    const why = target === undefined ? 'since no voter seems to be missing' : 'like the old one';
    say(`It stays a learner, ${why}. 'quoratectl member promote ${hex(id)}' makes it a voter.`);
    return;
  }
  await promoteWhenReady(context, client, id, flags.durationMs('wait'));
  say(`Promoted member ${hex(id)}: the replacement is done`);
};

function add(client: Client, name: string, peerURLs: readonly string[]): Promise<wire.MemberAddResponse> {
  return addWhenHealthy(client, peerURLs).catch((error: unknown) => {
    throw new CommandError(
      ExitCode.ERROR,
      `the old member is removed, but the new one could not be added (${callErrorText(error)}): ` +
        `try ${addCommand({ name, peerURLs })}`,
      { cause: error },
    );
  });
}

/** Retries, because a cluster refuses new members until its members have been connected for five seconds. */
async function addWhenHealthy(client: Client, peerURLs: readonly string[]): Promise<wire.MemberAddResponse> {
  const untilMs = performance.now() + SETTLE_MS;
  for (;;) {
    try {
      return await client.call(MemberAdd, { peerURLs: [...peerURLs], isLearner: true }, 'write');
    } catch (error) {
      if (!hasCode(error, 'UNHEALTHY_CLUSTER') || performance.now() > untilMs) throw error;
    }
    await sleep(SETTLE_PAUSE_MS);
  }
}

function refuseIfNotAddable(
  name: string,
  peerURLs: readonly string[],
  staying: readonly wire.Member[],
): void {
  const malformed = peerURLs.find((url) => !PEER_URL.test(url) || !URL.canParse(url));
  if (malformed !== undefined)
    throw badArgs(`${JSON.stringify(malformed)} is not a URL like http://HOST:PORT`);
  for (const member of staying) {
    const refuse = (why: string) =>
      new CommandError(ExitCode.ERROR, `member ${hex(member.ID)} ${why}: nothing was changed`);
    if (member.name === name) throw refuse('has that name');
    if (member.peerURLs.some((url) => peerURLs.includes(url))) throw refuse('has that peer URL');
    // The cluster does not tell its --max-learners, which is 1 by default.
    if (member.isLearner)
      throw refuse('is a learner (promote or remove it, or use member remove and member add)');
  }
}

/** @returns client URLs of the members that answer */
async function refuseIfUnsafe(
  context: Context,
  members: readonly wire.Member[],
  target: wire.Member,
  force: boolean,
): Promise<string[]> {
  const statuses = await Promise.all(members.map((member) => statusOf(context, member)));
  if (statuses[members.indexOf(target)] !== null && !force)
    throw mayLive(target, 'answers: it is not dead, or is replaced already');
  const answering = members.filter((_, index) => (statuses[index]?.leader ?? 0n) !== 0n);
  const voters = members.filter((member) => member !== target && !member.isLearner);
  const alive = voters.filter((member) => answering.includes(member));
  // The server adds a member, even a learner, only if a quorum of the enlarged cluster is there (sem-164).
  const quorum = voters.length <= 1 ? 1 : Math.floor((voters.length + 1) / 2) + 1;
  if (voters.length === 0) throw new CommandError(ExitCode.ERROR, 'the only voter cannot be replaced');
  if (alive.length < quorum) {
    throw new CommandError(
      ExitCode.ERROR,
      `only ${alive.length} of the ${voters.length} other voters answer, and ${quorum} are needed: nothing was changed`,
    );
  }
  if (!force) await refuseIfInContact(context, target, alive);
  return alive.flatMap((member) => member.clientURLs);
}

/** A firewall or a wrong client URL may hide a healthy member from this machine, so the others are asked. */
async function refuseIfInContact(
  context: Context,
  target: wire.Member,
  witnesses: readonly wire.Member[],
): Promise<void> {
  const urls = witnesses.flatMap((member) => member.clientURLs);
  const { tls } = await context.connectOptions(urls);
  const pages = await Promise.all(urls.map((url) => readMetrics(url, tls)));
  const isActive = (page: string): boolean =>
    metricSeries(page, 'etcd_network_active_peers').some(
      ({ labels, value }) => labels.Remote === hex(target.ID) && value > 0,
    );
  const witness = urls.find((_, index) => isActive(pages[index]!));
  if (witness !== undefined)
    throw mayLive(target, `does not answer here, but ${witness} is still connected to it: it may be alive`);
  // etcd has no series of active peers until one has connected, so another one tells that these are metrics.
  if (!pages.some((page) => metricSeries(page, 'etcd_server_has_leader').length > 0))
    throw mayLive(target, 'does not answer here, but no /metrics of the others tell whether they reach it');
}

function mayLive({ ID, name }: wire.Member, why: string): CommandError {
  const text = `member ${hex(ID)} (${name}) ${why}. With its ID and --force it is replaced all the same`;
  return new CommandError(ExitCode.ERROR, text);
}

/** Null if the member does not answer, or another one does in its place. */
async function statusOf(context: Context, member: wire.Member): Promise<wire.StatusResponse | null> {
  if (member.clientURLs.length === 0) return null;
  try {
    const client = await context.client(member.clientURLs);
    const status = await client.call(Status, {}, 'read', { timeoutMs: PROBE_MS });
    return status.header?.memberId === member.ID ? status : null;
  } catch (error) {
    if (error instanceof ClientError) return null;
    throw error;
  }
}

async function promoteWhenReady(context: Context, client: Client, id: bigint, waitMs: number): Promise<void> {
  using interrupt = interruption(context);
  const untilMs = performance.now() + waitMs;
  for (;;) {
    try {
      await client.call(MemberPromote, { ID: id }, 'write');
      return;
    } catch (error) {
      // An earlier attempt may have succeeded without an answer.
      if (error instanceof ClientError && error.code === 'MEMBER_NOT_LEARNER') return;
      const waits = error instanceof ClientError && !PERMANENT_ERRORS.has(error.code);
      if (!waits) throw error;
      if (interrupt.signal.aborted || performance.now() + PROMOTE_PAUSE_MS > untilMs) {
        throw new CommandError(
          ExitCode.ERROR,
          `the new member has not caught up yet (${callErrorText(error)}): it stays a learner; ` +
            `later run 'quoratectl member promote ${hex(id)}'`,
          { cause: error },
        );
      }
    }
    await sleep(PROMOTE_PAUSE_MS, undefined, { signal: interrupt.signal }).catch(() => {});
  }
}

/** Errors that retrying cannot fix. */
const PERMANENT_ERRORS: ReadonlySet<string> = new Set(['MEMBER_NOT_FOUND', 'PERMISSION_DENIED', 'CLOSED']);
