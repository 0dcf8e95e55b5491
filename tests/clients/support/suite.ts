/**
 * One client program against one member and against three, which are killed and paused while it works.
 *
 * The program's own events set the pace: at some of them a fault begins, so that a slow machine sees the same
 * faults as a quick one.
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, type ClusterMember, type ServerKind, spawnBound } from '@quorate/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { Story } from './story.ts';
import { type Command, hasTools, type Language } from './toolchains.ts';
import { Wire } from './wire.ts';

const SCALE = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const EVENTS = 10_000 * SCALE;
/**
 * Time to live of every lease. On a busy machine, where a member takes its time to come back, a client may
 * need longer to renew.
 */
const ttlSec = (startSec: number) => Math.max(20, Math.ceil(5 * startSec));
/** The minimum time to keep the lease alive: long enough after the last fault to expire without renewals. */
const keptSec = (ttl: number) => Math.max(60 * SCALE, 2 * ttl);
/** For a machine that is far too busy. */
const READY_MS = 300_000;
const BUILD_MS = 900_000;
/** A program that runs this much longer than its lease is ended, so that the verdict says how far it came. */
const HANG_MS = 500_000 * Math.max(1, SCALE);
/** Longer than an election, shorter than any lease. */
const PAUSE_MS = 1500;
/** `QUORATE_CLIENTS_AGAINST=etcd` runs the same against the real one: what passes there must pass here. */
const KIND = (process.env.QUORATE_CLIENTS_AGAINST ?? 'quorate') as ServerKind;

type Fault = (cluster: Cluster, wire: Wire) => Promise<void>;

/** The member with the most connections of the program. */
function busiest(cluster: Cluster, wire: Wire): ClusterMember {
  const count = (member: ClusterMember) =>
    wire.open().filter(({ member: name }) => name === member.name).length;
  return [...cluster.members].sort((a, b) => count(b) - count(a))[0] as ClusterMember;
}

async function kill(cluster: Cluster, wire: Wire, member: ClusterMember): Promise<void> {
  const before = new Set(wire.connections.filter(({ endedBy }) => endedBy !== null));
  await member.end('SIGKILL');
  for (const connection of wire.connections)
    connection.cut ||= connection.member === member.name && !before.has(connection);
  cluster.restart(member);
  await cluster.waitUntilServing([member], READY_MS);
}

async function pause(member: ClusterMember): Promise<void> {
  member.pause();
  await sleep(PAUSE_MS);
  member.continue();
}

const FAULTS: readonly Fault[] = [
  (cluster, wire) => kill(cluster, wire, busiest(cluster, wire)),
  (cluster, wire) => pause(busiest(cluster, wire)),
  async (cluster, wire) => kill(cluster, wire, await cluster.waitForLeader(READY_MS)),
  async (cluster) => pause(await cluster.waitForLeader(READY_MS)),
];

/** What the server did to connections that no fault explains. */
function turnedAway(wire: Wire, whileWorking: ReadonlySet<unknown>): string[] {
  return wire.connections.flatMap((connection) => {
    const { member, refusals, endedBy, cut, troubled } = connection;
    const wrong = refusals.map((refusal) => `${member} sent ${refusal}`);
    if (endedBy === 'server' && !cut) wrong.push(`${member} ended a connection`);
    if (endedBy === 'client' && !troubled && whileWorking.has(connection))
      wrong.push(`the client left ${member} without a reason`);
    return wrong;
  });
}

async function tellStory(command: Command, size: number): Promise<string[]> {
  const start = performance.now();
  const cluster = await Cluster.start({ kind: KIND, size, readyTimeoutMs: READY_MS });
  const ttl = ttlSec((performance.now() - start) / 1000);
  const wire = new Wire();
  try {
    const ports = await Promise.all(
      cluster.members.map(({ name, place }) => wire.tap(name, place.ownClientPort)),
    );
    const addresses = ports.map((port) => `127.0.0.1:${port}`).join(',');
    const story = new Story(EVENTS);
    const timeout = keptSec(ttl) * 1000 + HANG_MS;
    const child = spawnBound(
      command.program,
      [...command.args, addresses, '/clients/', String(EVENTS), String(ttl), String(keptSec(ttl))],
      { env: { ...process.env, ...command.env }, stdio: ['ignore', 'pipe', 'pipe'], timeout },
    );
    const ended = new Promise((resolve) => child.once('exit', resolve));
    let errors = '';
    child.stderr.on('data', (chunk: Buffer) => {
      errors = (errors + chunk).slice(-4000);
    });
    const endedEarly = new Set<unknown>();
    let faults = Promise.resolve();
    const waiting = FAULTS.map((fault, index) => ({ fault, at: ((index + 0.5) * EVENTS) / FAULTS.length }));
    for await (const line of createInterface({ input: child.stdout })) {
      story.take(line);
      if (story.isDone) break;
      for (const connection of wire.connections) if (connection.endedBy !== null) endedEarly.add(connection);
      if (waiting[0] !== undefined && story.events >= waiting[0].at) {
        const { fault } = waiting.shift() as (typeof waiting)[number];
        faults = faults.then(async () => {
          wire.beginTrouble();
          await fault(cluster, wire);
          // Longer than any call waits for a leader, on a busy machine too.
          wire.endTrouble(ttl * 1000);
        });
      }
    }
    const verdict = [...story.verdict(), ...turnedAway(wire, endedEarly)];
    await Promise.all([ended, faults]);
    if (child.exitCode !== 0) verdict.push(`it ended with ${child.exitCode ?? child.signalCode}: ${errors}`);
    const { turns, renewals } = story;
    console.log(
      `${size} x ${KIND}: ${turns} turns with the lock, ${renewals} looks at the lease, ${wire.connections.length} connections`,
    );
    return verdict;
  } finally {
    await wire.close();
    await cluster.stop();
  }
}

/** To be called once by the test file of each language. */
export function testClient(language: Language): void {
  describe.skipIf(!hasTools(language))(`a client in ${language.name}`, () => {
    let command: Command;
    beforeAll(async () => {
      command = await language.prepare();
    }, BUILD_MS);

    it.concurrent.each([1, 3])(
      'works while members are killed and paused, is never turned away and misses nothing (%i)',
      async (size) => expect(await tellStory(command, size)).toEqual([]),
      2 * HANG_MS,
    );
  });
}
