/**
 * migrate cutover: fences etcd, drains it, has it stopped, and opens the copy.
 *
 * Never do both sides take writes. The copy opens only from SEALED, which it reaches only while etcd is
 * fenced. A fence is lifted only if its cutover has not asked for SEALED, or is known to have been given up.
 * All that grows with the data happens before the fence.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { MoveState_Phase as Phase } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, callErrorText } from '../exit.ts';
import { interruption, survivingSignals } from '../io/interrupt.ts';
import { startProgram } from '../io/program.ts';
import { AuthWatch, isSameAuth } from './auth-watch.ts';
import type { CopyStatus } from './copy.ts';
import { compareHashes, Follower, failure, hasSameAuth, type Sides } from './follower.ts';
import { locateMembers, type Members } from './members.ts';
import { attach, connectSides, settle, statusOf } from './sides.ts';

const HEARTBEAT_MS = 500;
const PROBE_MS = 20;
/** The copy catches up in rounds, for as long as each takes less than this share of the one before. */
const GAINING = 0.8;

export const cutover: Run = async (context, line) => {
  if (line.separator !== 0 || line.args.length === 0)
    throw badArgs('give the command that stops etcd after --, since a fenced etcd would serve stale reads');
  const sides = await connectSides(context, line);
  const skipHashCheck = line.flags.bool('skip-hash-check');
  using interrupt = interruption(context);
  const { signal } = interrupt;
  let status = await statusOf(sides);
  if (status.phase === Phase.CUTTING || status.phase === Phase.SEALED) status = await settle(sides, status);
  if (status.phase === Phase.OPEN) context.io.stdout('Quorate is open.\n');
  else {
    const attached = await attach(sides, status, skipHashCheck, signal);
    await new Cutover(context, sides, signal).run(attached, line.args, skipHashCheck);
  }
};

class Cutover {
  readonly #context: Context;
  readonly #sides: Sides;
  readonly #signal: AbortSignal;
  /** Odd, and so not 0. */
  readonly #fence = randomBytes(8).readBigUInt64BE() | 1n;
  /** What has been asked for, whether or not it was answered. */
  #asked: 'nothing' | 'fence' | 'seal' = 'nothing';
  #authWatch: AuthWatch | undefined;

  constructor(context: Context, sides: Sides, signal: AbortSignal) {
    this.#context = context;
    this.#sides = sides;
    this.#signal = signal;
  }

  async run(start: CopyStatus, stopCommand: readonly string[], skipHashCheck: boolean): Promise<void> {
    const { source, copy, folders } = this.#sides;
    const fence = this.#fence;
    await this.#refuseAlarms();
    const members = await locateMembers(source);
    folders.checkMajority(members.voters);
    folders.checkGiven(await source.authState());
    await source.include(members.urls);
    const heartbeat = setInterval(() => void copy.step({ fence }).catch(() => {}), HEARTBEAT_MS);
    try {
      const cutting = await copy.step({
        fence,
        transition: { phase: Phase.CUTTING, serial: start.serial, memberUrls: [...members.urls] },
      });
      using follower = new Follower(this.#sides, cutting.revision, fence, this.#signal);
      await this.#prepare(follower, skipHashCheck);
      const pausedMs = performance.now();
      const sealed = await this.#seal(follower, members);
      follower[Symbol.dispose]();
      await this.#keepingUsers(sealed, () => this.#stopEtcd(stopCommand));
      await copy.step({ fence, transition: { phase: Phase.OPEN } });
      const tookMs = Math.round(performance.now() - pausedMs);
      this.#context.io.stdout(
        `Quorate is open at revision ${sealed.revision}. Writes paused for ${tookMs} ms.\n`,
      );
    } catch (error) {
      clearInterval(heartbeat);
      await survivingSignals(this.#context, () => this.#recover(callErrorText(error)));
    } finally {
      clearInterval(heartbeat);
      this.#authWatch?.[Symbol.dispose]();
    }
  }

  /** With an alarm, the copy could not take over, and etcd 3.5 could lose the fence. */
  async #refuseAlarms(): Promise<void> {
    const { source, copy } = this.#sides;
    const [theirs, ours] = await Promise.all([
      source.client.maintenance.alarms(),
      copy.call((client) => client.maintenance.alarms()),
    ]);
    const others = theirs.filter(({ memberId }) => memberId !== this.#fence);
    if (others.length > 0) throw failure(`etcd has the alarm ${others[0]!.kind}`);
    if (ours.length > 0) throw failure(`Quorate has the alarm ${ours[0]!.kind}`);
    if (this.#asked === 'fence' && theirs.length === 0) throw failure('somebody has lifted the fence');
  }

  async #prepare(follower: Follower, skipHashCheck: boolean): Promise<void> {
    if (!skipHashCheck) await compareHashes(this.#sides, this.#fence, follower, follower.signal);
    await follower.sync();
    let [beforeMs, tookMs] = [Number.POSITIVE_INFINITY, Number.MAX_VALUE];
    while (tookMs < GAINING * beforeMs) {
      const startMs = performance.now();
      await follower.syncLeases(await this.#sides.copy.status(true));
      await follower.reach((await this.#sides.source.read()).revision);
      [beforeMs, tookMs] = [tookMs, performance.now() - startMs];
    }
    // The last round shows about how long the pause would be.
    if (tookMs > this.#context.timeoutMs) throw failure('the copy does not catch up with etcd');
  }

  /** Revisions since the hashes were compared have been checked one by one. */
  async #seal(follower: Follower, { ids }: Members): Promise<CopyStatus> {
    const { source, copy } = this.#sides;
    this.#asked = 'fence';
    await source.fence(this.#fence);
    const limit = AbortSignal.timeout(this.#context.timeoutMs);
    const [{ revision }, status] = await Promise.all([source.read(), copy.status(true)]);
    source.forgetTtls();
    const [wereLeasesSame] = await Promise.all([
      follower.syncLeases(status),
      follower.reach(revision, limit),
    ]);
    if (!wereLeasesSame && !(await follower.syncLeases(await copy.status(true))))
      throw failure('the leases of the two sides differ');
    const [isAuthSame, last, members] = await Promise.all([
      hasSameAuth(source, status),
      source.read(),
      source.members(),
      this.#refuseAlarms(),
    ]);
    if (!isAuthSame) throw failure('users or roles have changed meanwhile');
    if (members.some(({ id }) => !ids.has(id))) throw failure('etcd has got a new member meanwhile');
    if (last.revision !== revision) throw failure('etcd has taken a write in spite of the fence');
    this.#signal.throwIfAborted();
    this.#asked = 'seal';
    return copy.step({ fence: this.#fence, transition: { phase: Phase.SEALED, revision } });
  }

  /** Copies the users and roles again whenever they change before etcd is gone. */
  async #keepingUsers(sealed: CopyStatus, stop: () => Promise<void>): Promise<void> {
    const { source, copy, folders } = this.#sides;
    const fence = this.#fence;
    const watch = new AuthWatch(source, sealed);
    this.#authWatch = watch;
    const stopped = new AbortController();
    const stopping = stop().finally(() => stopped.abort());
    stopping.catch(() => {});
    let status = sealed;
    let problem = 'etcd was gone first';
    while (!stopped.signal.aborted) {
      try {
        if (!isSameAuth(watch.latest, status)) {
          if (status.phase === Phase.SEALED) this.#context.io.stderr('Users or roles have changed.\n');
          // Whoever finds this cutover dead from here on must not open the copy.
          status = await copy.step({ fence, transition: { phase: Phase.CUTTING } });
          await copy.send(fence, [{ auth: await source.authRows(stopped.signal) }]);
          status = await copy.status();
        }
        if (status.phase !== Phase.SEALED && isSameAuth(watch.latest, status)) {
          status = await copy.step({ fence, transition: { phase: Phase.SEALED, revision: sealed.revision } });
          this.#context.io.stderr(`They were copied again, as of their revision ${status.authRevision}.\n`);
        }
      } catch (error) {
        if (!stopped.signal.aborted) problem = callErrorText(error);
      }
      await sleep(PROBE_MS, undefined, { signal: stopped.signal }).catch(() => {});
    }
    await stopping;
    const objection =
      status.phase === Phase.SEALED && isSameAuth(watch.latest, status)
        ? await folders.objection(status)
        : `users or roles changed while etcd was being stopped, and could not be copied (${problem})`;
    if (objection !== null) throw failure(`${objection}. Quorate stays closed, so start etcd again`);
  }

  /** What counts is that etcd has stopped serving, and not how the command has ended. */
  async #stopEtcd([program = '', ...args]: readonly string[]): Promise<void> {
    const { io, timeoutMs } = this.#context;
    const stdio = io.inheritStdio ? 'inherit' : 'ignore';
    const child = await startProgram(program, args, { stdio, env: io.env, signal: this.#signal });
    if (typeof child === 'string') throw failure(child);
    const [code] = await once(child, 'exit');
    const serving = (): string => `etcd still serves at ${this.#sides.source.connectedUrls.join(', ')}`;
    const untilMs = performance.now() + timeoutMs;
    while (await this.#sides.source.isServing()) {
      if (code !== 0) throw failure(`${program} has failed, and ${serving()}`);
      if (performance.now() > untilMs) throw failure(`${program} has ended, but ${serving()}`);
      await sleep(PROBE_MS);
    }
  }

  /** @throws CommandError that says which side takes writes, unless the cutover could be finished */
  async #recover(cause: string): Promise<void> {
    const { source, copy } = this.#sides;
    const fence = this.#fence;
    try {
      if (this.#asked === 'seal') {
        let status = await copy.status();
        const isOwn = status.fence === fence && [Phase.CUTTING, Phase.SEALED].some((p) => p === status.phase);
        if (isOwn) status = await settle(this.#sides, status, this.#authWatch);
        if (status.phase === Phase.OPEN) {
          this.#context.io.stdout('Quorate is open.\n');
          return;
        }
      }
      if (this.#asked !== 'nothing') await source.lift(fence);
    } catch (error) {
      throw failure(
        `${cause}. etcd may still be fenced (${callErrorText(error)}). ` +
          'Do not disarm its alarm: run this command again, which finishes or undoes the cutover',
      );
    }
    // If the copy is away, `follow` or the next cutover does this.
    await copy.step({ fence, transition: { phase: Phase.FOLLOWING } }).catch(() => {});
    throw failure(`${cause}. The cutover was undone, and etcd takes the writes`);
  }
}
