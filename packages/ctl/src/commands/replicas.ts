/** The commands for permits, schedules, rate limits and shards. */
import type { MissedTicks, TickScope } from '@quorate/client/core';
import {
  listPermits,
  listRateLimiters,
  listSchedules,
  listShards,
  type ScheduleStatus,
} from '@quorate/client/recipes';
import { CommandError } from '../exit.ts';
import { survivingSignals } from '../io/interrupt.ts';
import type { Action, Invocation } from './recipe-action.ts';
import { type CommandEnd, runCommand } from './run-command.ts';

export const replicaActions = {
  async 'permit run'({ context, client, flags, catchSignals }, name, limit, ...command) {
    const signal = catchSignals();
    const waitMs = flags.has('wait') ? flags.durationMs('wait') : undefined;
    const { code, text } = await client.withPermit(
      name,
      /^\d+$/.test(limit) ? Number(limit) : Number.NaN,
      (held) => runWhile(context, command, { QUORATE_TOKEN: `${held.revision}` }, held.signal, signal),
      { ttlSec: Number(flags.int('ttl')), waitMs, signal },
    );
    if (code !== 0) throw new CommandError(code, text);
  },
  async 'permit list'({ client, print }) {
    const permits = (await listPermits(client)).map((each) => ({
      ...each,
      holders: each.holders.map(withHexLease),
    }));
    print(
      { permits },
      permits.map(
        ({ name, limit, holders, waiting }) =>
          `${name}\t${holders.length} of ${limit} held, ${waiting} waiting`,
      ),
    );
  },

  async 'schedule run'({ context, client, flags, catchSignals }, name, cron, ...command) {
    const unrunnable = new AbortController();
    const signal = AbortSignal.any([catchSignals(), unrunnable.signal]);
    const warn = (text: string): void => context.io.stderr(`Warning: ${text}\n`);
    const work = async ({ tick, attempt, revision, signal: ended }: TickScope): Promise<void> => {
      const variables = {
        QUORATE_TICK: tick.toISOString(),
        QUORATE_ATTEMPT: `${attempt}`,
        QUORATE_TOKEN: `${revision}`,
      };
      const { code, text, hasStarted } = await runWhile(context, command, variables, ended, signal);
      // A misspelt command would otherwise use up the ticks that another machine could run.
      if (!hasStarted) unrunnable.abort(new CommandError(code, text));
      if (code !== 0) throw new Error(text);
    };
    const onMissed = ({ first, last }: MissedTicks): void =>
      warn(`missed the ticks from ${first.toISOString()} to ${last.toISOString()}`);
    await client.schedule(name, cron, work, {
      timeZone: flags.string('time-zone'),
      ttlSec: Number(flags.int('ttl')),
      onMissed: flags.bool('skip-missed') ? onMissed : undefined,
      onError: (error, tick) => warn(`tick ${tick.toISOString()}: ${(error as Error).message}`),
      signal,
    });
    unrunnable.signal.throwIfAborted();
  },
  async 'schedule list'({ client, print }) {
    const schedules = await listSchedules(client);
    print({ schedules }, schedules.map(scheduleLine));
  },

  async 'rate-limit list'({ client, print }) {
    const rateLimiters = await listRateLimiters(client);
    print(
      { rateLimiters },
      rateLimiters.map(({ name, keys }) => `${name}\t${keys} keys`),
    );
  },

  async 'shards list'({ client, print }) {
    const sets = (await listShards(client)).map((each) => ({
      ...each,
      replicas: each.replicas.map(withHexLease),
    }));
    const lines = sets.flatMap(({ name, count, replicas, unowned }) => [
      `${name}\t${count} shards, ${replicas.length} replicas, ${unowned} unowned`,
      ...replicas.map(({ lease, shards }) => `  ${lease}\t${shards.join(',')}`),
    ]);
    print({ shards: sets }, lines);
  },
} satisfies Record<string, Action>;

/**
 * After an interruption the command may finish, as under `lock`.
 * @param ended is aborted by a loss, and also by `interrupted`
 */
function runWhile(
  context: Invocation['context'],
  command: readonly string[],
  variables: Readonly<Record<string, string>>,
  ended: AbortSignal,
  interrupted: AbortSignal,
): Promise<CommandEnd> {
  const lost = new AbortController();
  const onEnd = (): void => {
    if (!interrupted.aborted) lost.abort();
  };
  if (ended.aborted) onEnd();
  ended.addEventListener('abort', onEnd);
  return survivingSignals(context, () => runCommand(context, command, variables, lost.signal)).finally(() =>
    ended.removeEventListener('abort', onEnd),
  );
}

function withHexLease<T extends { readonly lease: bigint }>(owner: T): Omit<T, 'lease'> & { lease: string } {
  return { ...owner, lease: owner.lease.toString(16) };
}

/** Stored texts are quoted, so that none can pass for another line or control the terminal. */
function scheduleLine({ name, cron, timeZone, replicas, next, running, last }: ScheduleStatus): string {
  const outcome = last?.error == null ? 'ok' : `failed: ${JSON.stringify(last.error)}`;
  return [
    name,
    JSON.stringify(`${cron} ${timeZone}`),
    `${replicas} replicas`,
    `next ${next?.toISOString() ?? 'never'}`,
    last === null ? 'not run yet' : `last ${last.tick.toISOString()} ${outcome}`,
    ...(running === null ? [] : [`running ${running.tick.toISOString()}, attempt ${running.attempt}`]),
  ].join('\t');
}
