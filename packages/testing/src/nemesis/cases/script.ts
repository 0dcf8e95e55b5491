/**
 * Helpers for case scripts: assertions (`must`, `until`), fault injection (`faults`), and calls that are
 * recorded in the history (`ask`, `put`).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RecordedCall } from '../../checkers/history.ts';
import type { ClusterOptions } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { findProgram } from '../../process/find.ts';
import { FAULTS } from '../faults.ts';
import { type SentCall, sendCall } from '../wire-calls.ts';
import type { World, WorldOptions } from '../world.ts';

export interface Case {
  readonly number: number;
  /** By default the case also runs against etcd. */
  readonly only?: 'quorate';
  readonly holds: string;
  /** The nemesis's long tests already inject the same faults. */
  readonly inNemesis?: true;
  readonly options?: Partial<ClusterOptions & WorldOptions>;
  /** Why the case must be skipped here, or null if it can run. */
  skipReason?(): string | null;
  script(world: World): Promise<void>;
}

export class CaseFailure extends Error {}

export function must(holds: unknown, sentence: string): asserts holds {
  if (!holds) throw new CaseFailure(sentence);
}

export async function until(
  what: string,
  timeoutMs: number,
  holds: () => Promise<boolean> | boolean,
): Promise<void> {
  const giveUp = performance.now() + timeoutMs;
  while (performance.now() < giveUp) {
    if (await holds()) return;
    await sleep(30);
  }
  throw new CaseFailure(`${what}: not within ${timeoutMs} ms`);
}

/** Injects each named fault until it takes effect, and waits for recovery after each. */
export function faults(...names: readonly string[]): Case['script'] {
  return async (world) => {
    for (const name of names) {
      const fault = FAULTS.find((candidate) => candidate.name === name);
      must(fault !== undefined, `no fault ${name}`);
      let struck = false;
      for (let attempt = 0; attempt < 3 && !struck; attempt++) {
        await sleep(700);
        struck = await world.disturbed(async () => {
          const { fired } = await fault.inject(world);
          await world.cluster.healAll();
          return fired;
        });
      }
      must(struck, `${name} struck in none of three attempts`);
    }
  };
}

/** Makes a call that bypasses the proxies, and records it in the history. */
export async function ask(
  world: World,
  member: ClusterMember,
  call: RecordedCall,
  timeoutMs = 3000,
): Promise<SentCall> {
  const open = world.recorder.begin(`script-${++calls}`, call, member.directEndpoint);
  const { incarnation } = member;
  const sent = await sendCall(world.cluster.observer(member), call, timeoutMs);
  if (sent.ok) open.ok(sent.answer, { ...sent.header, incarnation });
  else open.error(sent.error);
  return sent;
}
let calls = 0;

/** Puts a unique value. */
export function put(
  world: World,
  member: ClusterMember,
  key: string,
  lease = 0n,
  padding = '',
): Promise<SentCall> {
  const value = `script-${calls}-${world.random.uint32()}${padding}`;
  return ask(world, member, { kind: 'put', key, value, lease }, 5000);
}

export async function count(world: World, member: ClusterMember, key: string): Promise<number> {
  let found = -1;
  await until(`${member.name} reads`, 30_000, async () => {
    const read = await ask(world, member, { kind: 'range', key, end: '' });
    if (read.ok && read.answer.kind === 'range') found = read.answer.count;
    return read.ok;
  });
  return found;
}

export const needsStrace = () => (findProgram('strace') === null ? 'strace is not installed' : null);
