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
import { type ProgramEnd, runProgram } from '../io/program.ts';
import type { Action, Invocation } from './recipe-action.ts';

interface Runner {
  /** For the recipe. */
  readonly signal: AbortSignal;
  run(variables: Readonly<Record<string, string>>, lost: AbortSignal): Promise<ProgramEnd>;
}

export const replicaActions = {
  async 'permit run'(invocation, name, limit, ...command) {
    const { flags } = invocation;
    const { signal, run } = runnerOf(invocation, command);
    const waitMs = flags.has('wait') ? flags.durationMs('wait') : undefined;
    const { code, text } = await invocation.keyspace.withPermit(
      name,
      /^\d+$/.test(limit) ? Number(limit) : Number.NaN,
      (held) => run({ QUORATE_TOKEN: `${held.revision}` }, held.signal),
      { ttlSec: Number(flags.int('ttl')), waitMs, signal },
    );
    if (code !== 0) throw new CommandError(code, text);
  },
  async 'permit list'(invocation) {
    const permits = (await listPermits(invocation.keyspace)).map((each) => ({
      ...each,
      holders: each.holders.map(withHexLease),
    }));
    invocation.print(
      { permits },
      permits.map(
        ({ name, limit, holders, waiting }) =>
          `${name}\t${holders.length} of ${limit} held, ${waiting} waiting`,
      ),
    );
  },

  async 'schedule run'(invocation, name, cron, ...command) {
    const { context, flags } = invocation;
    const runner = runnerOf(invocation, command);
    const unrunnable = new AbortController();
    const signal = AbortSignal.any([runner.signal, unrunnable.signal]);
    const warn = (text: string): void => context.io.stderr(`Warning: ${text}\n`);
    const work = async ({ tick, attempt, revision, signal: lost }: TickScope): Promise<void> => {
      const variables = {
        QUORATE_TICK: tick.toISOString(),
        QUORATE_ATTEMPT: `${attempt}`,
        QUORATE_TOKEN: `${revision}`,
      };
      const { how, code, text } = await runner.run(variables, lost);
      // A misspelt command would otherwise use up the ticks that another machine could run.
      if (how === 'not-started') unrunnable.abort(new CommandError(code, text));
      if (code !== 0) throw new Error(text);
    };
    const onMissed = ({ first, last }: MissedTicks): void =>
      warn(`missed the ticks from ${first.toISOString()} to ${last.toISOString()}`);
    await invocation.keyspace.schedule(name, cron, work, {
      timeZone: flags.string('time-zone'),
      ttlSec: Number(flags.int('ttl')),
      onMissed: flags.bool('skip-missed') ? onMissed : undefined,
      onError: (error, tick) => warn(`tick ${tick.toISOString()}: ${(error as Error).message}`),
      signal,
    });
    unrunnable.signal.throwIfAborted();
  },
  async 'schedule list'(invocation) {
    const schedules = await listSchedules(invocation.keyspace);
    invocation.print({ schedules }, schedules.map(scheduleLine));
  },

  async 'rate-limit list'(invocation) {
    const rateLimiters = await listRateLimiters(invocation.keyspace);
    invocation.print(
      { rateLimiters },
      rateLimiters.map(({ name, keys }) => `${name}\t${keys} keys`),
    );
  },

  async 'shards list'(invocation) {
    const sets = (await listShards(invocation.keyspace)).map((each) => ({
      ...each,
      replicas: each.replicas.map(withHexLease),
    }));
    const lines = sets.flatMap(({ name, count, replicas, unowned }) => [
      `${name}\t${count} shards, ${replicas.length} replicas, ${unowned} unowned`,
      ...replicas.map(({ lease, shards }) => `  ${lease}\t${shards.join(',')}`),
    ]);
    invocation.print({ shards: sets }, lines);
  },
} satisfies Record<string, Action>;

/**
 * After an interruption the command may finish, as under `lock`. So the recipe's signal is aborted only while
 * no command runs, and the signal that the recipe passes on means a loss.
 */
function runnerOf({ context, catchSignals }: Invocation, command: readonly string[]): Runner {
  const interrupted = catchSignals();
  const stopping = new AbortController();
  let isRunning = false;
  const stopIfDue = (): void => {
    if (interrupted.aborted && !isRunning) stopping.abort(interrupted.reason);
  };
  interrupted.addEventListener('abort', stopIfDue);
  stopIfDue();
  return {
    signal: stopping.signal,
    run(variables, lost) {
      isRunning = true;
      return survivingSignals(context, () => runProgram(context.io, command, variables, { lost })).finally(
        () => {
          isRunning = false;
          stopIfDue();
        },
      );
    },
  };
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
