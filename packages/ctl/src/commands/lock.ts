/**
 * lock and elect: hold a lock, or lead, for as long as this program or the command under it runs.
 *
 * Keys and waiting are those of `@quorate/client`'s locks and elections, which are etcd's: etcdctl on one
 * machine and quoratectl on another exclude each other.
 */
import {
  type Client,
  ClientError,
  campaign,
  type HeldLock,
  type LeaseSession,
  observe,
  openLeaseSession,
  lock as takeLock,
} from '@quorate/client/core';
import { untilAborted } from '@quorate/client/tools';
import * as wire from '@quorate/proto';
import { services } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import { interruption, survivingSignals } from '../io/interrupt.ts';
import { runProgram } from '../io/program.ts';
import { wireKeyValue } from '../output/kv.ts';
import { printRange } from '../output/range.ts';
import { encodeRaw } from '../text/raw-text.ts';

const { Range } = services['etcdserverpb.KV'];

export const lock: Run = async (context, { args, flags }) => {
  const [name, ...command] = args;
  if (name === undefined) throw badArgs('lock takes a lock name argument and an optional command to execute');
  const client = await context.client();
  using interrupt = interruption(context);
  await using session = await openSession(client, Number(flags.int('ttl')));
  const held = await takeLock(session, encodeRaw(name), { signal: interrupt.signal }).catch(failed);
  if (command.length > 0) {
    // Without this process the lock would expire while the command runs on.
    const result = await survivingSignals(context, () =>
      runProgram(context.io, command, lockVariables(held), { lost: held.signal }),
    );
    // The command has run under the lock. Calling that a failure would make a script repeat it.
    await release(held, (error) =>
      context.io.stderr(`Warning: the lock stays until its lease ends: ${callErrorText(error)}\n`),
    );
    if (result.code !== 0) throw new CommandError(result.code, result.text);
    return;
  }
  if (!(await show(context, client, held.key))) throw new CommandError(ExitCode.ERROR, 'lock lost on init');
  await untilAborted(AbortSignal.any([held.signal, interrupt.signal]));
  await release(held, failed);
};

/** Fails if the lock was not held to the end. A loss since the last renewal shows only when unlocking. */
async function release(held: HeldLock, onError: (error: unknown) => void): Promise<void> {
  const isLost = held.signal.aborted || (await held.unlock().catch(onError)) === false;
  if (isLost) throw new CommandError(ExitCode.ERROR, 'session expired', { cause: held.session.loss });
}

export const elect: Run = async (context, { args, flags }) => {
  const [name, proposal] = args;
  const listen = flags.bool('listen');
  if (name === undefined || args.length > 2)
    throw badArgs('elect takes one election name argument and an optional proposal argument');
  if (proposal === undefined && !listen) throw badArgs('no proposal argument but -l not set');
  if (proposal !== undefined && listen) throw badArgs('proposal given but -l is set');
  const client = await context.client();
  using interrupt = interruption(context);
  if (proposal === undefined) await follow(context, client, name, interrupt.signal);
  else await lead(context, client, { name, proposal }, interrupt.signal);
};

async function lead(
  context: Context,
  client: Client,
  { name, proposal }: { name: string; proposal: string },
  signal: AbortSignal,
): Promise<void> {
  await using session = await openSession(client, SESSION_TTL_SEC);
  const leadership = await campaign(session, encodeRaw(name), encodeRaw(proposal), { signal }).catch(failed);
  await show(context, client, leadership.key);
  await untilAborted(AbortSignal.any([leadership.signal, signal]));
  if (leadership.signal.aborted)
    throw new CommandError(ExitCode.ERROR, 'elect: session expired', { cause: session.loss });
  await leadership.resign().catch(failed);
}

async function follow(context: Context, client: Client, name: string, signal: AbortSignal): Promise<void> {
  try {
    // A wrong address fails here, since the observer would wait for it.
    await client.cluster.memberList({ serializable: true, signal });
    for await (const leader of observe(client, encodeRaw(name), { signal })) {
      const header = { clusterId: 0n, memberId: 0n, revision: BigInt(leader.modRevision), raftTerm: 0n };
      await printRange(
        context,
        [{ ...wire.RangeResponse.empty(), header, kvs: [wireKeyValue(leader)], count: 1n }],
        false,
      );
    }
  } catch (error) {
    if (signal.aborted) return;
    throw new CommandError(ExitCode.ERROR, `elect: observer lost (${callErrorText(error)})`, {
      cause: error,
    });
  }
}

/** The default of etcd's client, which also takes it for a TTL of 0 or less. */
const SESSION_TTL_SEC = 60;

/** The command timeout applies to opening the session, but not to waiting for the lock or leadership. */
function openSession(client: Client, ttlSec: number): Promise<LeaseSession> {
  return openLeaseSession(client, { ttlSec: ttlSec > 0 ? ttlSec : SESSION_TTL_SEC }).catch(failed);
}

function failed(error: unknown): never {
  if (error instanceof ClientError && error.code === 'CONNECTION_FAILED') throw error;
  throw new CommandError(ExitCode.ERROR, callErrorText(error), { cause: error });
}

async function show(context: Context, client: Client, key: Uint8Array): Promise<boolean> {
  const response = await client.call(Range, { key }, 'read');
  if (response.kvs.length === 0) return false;
  await printRange(context, [response], false);
  return true;
}

function lockVariables({ key, revision }: HeldLock): Record<string, string> {
  return { ETCD_LOCK_KEY: Buffer.from(key).toString(), ETCD_LOCK_REV: `${revision}` };
}
