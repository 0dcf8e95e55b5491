/**
 * Runs the programs of this module on a cluster whose members are killed and paused meanwhile, and judges
 * what their clients saw of the connections.
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, type ClusterMember, type ServerKind, spawnBound } from '@quorate/testing';
import { buildGo } from '../../support/go.ts';

const MODULE = 'tests/clients/go';

/** Path of the built programs, or null when this machine has no Go. */
export async function buildClients(): Promise<string | null> {
  const folder = await buildGo({ module: MODULE, programs: { clients: '.' } });
  return folder === null ? null : `${folder}/clients`;
}

/** The members share two cores with the load. One second of CPU starvation must not cause an election. */
const ELECTION_MS = 2500;
/** Only a bound: starting takes a second, and much more on a busy machine. */
const READY_MS = 180_000;

/** The same programs must pass on the real etcd: `QUORATE_CLIENTS_AGAINST=etcd`. */
export const kind: ServerKind = process.env.QUORATE_CLIENTS_AGAINST === 'etcd' ? 'etcd' : 'quorate';

export interface Load {
  readonly members: number;
  readonly programs: readonly string[];
  readonly scale: number;
  /** Rounds of work before the faults, and again after them. */
  readonly rounds: number;
  /** Kill and pause members in between. */
  readonly trouble: boolean;
  /** Leave only one of three members running, until a watch that requires a leader is ended. */
  readonly noLeader?: boolean;
  /** Further flags for every member. */
  readonly flags?: readonly string[];
}

interface Connections {
  readonly endpoint: string;
  readonly established: number;
  readonly lost: Readonly<Record<string, number>>;
  readonly goAways: readonly string[];
  readonly pings: number;
}

interface Client {
  readonly client: string;
  readonly moves: boolean;
  readonly connections: readonly Connections[];
  readonly streamsBegun: Readonly<Record<string, number>>;
  readonly endedByServer: Readonly<Record<string, number>>;
}

interface Report {
  readonly program: string;
  readonly faults: readonly string[];
  readonly untold: number;
  readonly figures: Readonly<Record<string, number>>;
  readonly tolerated: Readonly<Record<string, number>>;
  readonly clients: readonly Client[];
}

interface Word {
  readonly calm?: true;
  readonly noLeader?: true;
  readonly reports?: readonly Report[];
}

/** @returns what went wrong, by program: nothing, when all is well */
export async function runLoad(clients: string, load: Load): Promise<string[]> {
  const cluster = await Cluster.start({
    kind,
    size: load.members,
    electionMs: ELECTION_MS,
    readyTimeoutMs: READY_MS,
    flags: ['--quota-backend-bytes=8589934592', ...(load.flags ?? [])],
  });
  const kills = new Map<string, number>();
  let failures: string[] = [];
  try {
    const reports = await runPrograms(clients, load, cluster, async (noLeaderSeen) => {
      if (load.trouble) await (load.members === 1 ? troubleOne : troubleMany)(cluster, kills);
      if (load.noLeader === true) await leaveAlone(cluster, kills, noLeaderSeen);
    });
    for (const report of reports) tell(report);
    failures = reports.flatMap((report) => judge(report, (endpoint) => killsOf(cluster, kills, endpoint)));
    for (const member of cluster.members)
      for (const end of member.unexpectedEnds)
        failures.push(`${member.name} ended by itself: ${JSON.stringify(end)}`);
    return failures;
  } catch (error) {
    failures.push(String(error));
    throw error;
  } finally {
    await cluster.stop({ keepLogs: failures.length > 0 });
  }
}

async function runPrograms(
  clients: string,
  load: Load,
  cluster: Cluster,
  trouble: (noLeaderSeen: Promise<void>) => Promise<void>,
): Promise<readonly Report[]> {
  const endpoints = cluster.members.map((member) => member.directEndpoint);
  const child = spawnBound(
    clients,
    [
      `-endpoints=${endpoints.join(',')}`,
      `-programs=${load.programs.join(',')}`,
      `-scale=${load.scale}`,
      `-rounds=${load.rounds}`,
    ],
    { stdio: ['pipe', 'pipe', 'pipe'] },
  );
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => {
    said = (said + chunk.toString()).slice(-16_384);
  });
  const ended = new Promise<number | null>((resolve) => child.once('exit', resolve));
  try {
    let reports: readonly Report[] | null = null;
    let troubled = Promise.resolve();
    const noLeader = Promise.withResolvers<void>();
    for await (const line of createInterface({ input: child.stdout })) {
      const word = JSON.parse(line) as Word;
      if (word.noLeader === true) noLeader.resolve();
      if (word.calm === true) {
        // The programs continue even if fault injection fails. Its error is reported at the end.
        troubled = trouble(noLeader.promise).finally(() => child.stdin.end('healed\n'));
        troubled.catch(() => {});
      }
      reports = word.reports ?? reports;
    }
    await troubled;
    const code = await ended;
    if (reports === null) throw new Error(`the programs ended with ${code}:\n${said}`);
    return reports;
  } finally {
    child.kill('SIGKILL');
  }
}

async function kill(member: ClusterMember, kills: Map<string, number>): Promise<void> {
  kills.set(member.name, (kills.get(member.name) ?? 0) + 1);
  await member.end('SIGKILL');
}

const PAUSE_MS = 2000;

async function troubleOne(cluster: Cluster, kills: Map<string, number>): Promise<void> {
  const [member] = cluster.members as [ClusterMember];
  await kill(member, kills);
  await cluster.healAll(READY_MS);
  member.pause();
  await sleep(PAUSE_MS);
  await cluster.healAll(READY_MS);
}

async function troubleMany(cluster: Cluster, kills: Map<string, number>): Promise<void> {
  const first = await cluster.waitForLeader(READY_MS);
  const follower = cluster.members.find((member) => member !== first)!;
  await kill(follower, kills);
  await cluster.healAll(READY_MS);
  const paused = await cluster.waitForLeader(READY_MS);
  paused.pause();
  await cluster.waitForLeader(READY_MS, paused);
  await cluster.healAll(READY_MS);
  const last = await cluster.waitForLeader(READY_MS);
  await kill(last, kills);
  await cluster.waitForLeader(READY_MS, last);
  await cluster.healAll(READY_MS);
}

const MAX_ALONE_MS = 120_000;

async function leaveAlone(
  cluster: Cluster,
  kills: Map<string, number>,
  noLeaderSeen: Promise<void>,
): Promise<void> {
  const [, second, third] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  await Promise.all([kill(second, kills), kill(third, kills)]);
  const seen = noLeaderSeen.then(() => true);
  const inTime = await Promise.race([seen, sleep(MAX_ALONE_MS, false, { ref: false })]);
  await cluster.healAll(READY_MS);
  if (!inTime) throw new Error('no watch was ended though its member had no leader');
}

function killsOf(cluster: Cluster, kills: ReadonlyMap<string, number>, endpoint: string): number {
  const member = cluster.members.find((one) => [one.endpoint, one.directEndpoint].includes(endpoint));
  return kills.get(member?.name ?? '') ?? 0;
}

/** No GOAWAY, lost connection or restarted stream is allowed unless a member was killed. */
function judge(report: Report, killsOf: (endpoint: string) => number): string[] {
  const wrong = [...report.faults];
  if (report.untold > 0) wrong.push(`and ${report.untold} more`);
  for (const client of report.clients) {
    const say = (what: string) => wrong.push(`${client.client}: ${what}`);
    for (const connections of client.connections) {
      const { endpoint, established, lost, goAways } = connections;
      const deaths = killsOf(endpoint);
      for (const goAway of goAways) say(`GOAWAY from ${endpoint}: ${goAway}`);
      for (const stage of ['calm', 'healed'])
        if (lost[stage] !== undefined) say(`${lost[stage]} connections to ${endpoint} lost while ${stage}`);
      const lostInTrouble = lost.trouble ?? 0;
      // A maintenance call dials a connection of its own, which a death ends along with the lasting one.
      const openAtOnce = client.moves ? 2 : 1;
      if (lostInTrouble > openAtOnce * deaths)
        say(`${lostInTrouble} connections lost, ${endpoint} died ${deaths} times`);
      if (!client.moves && established > 1 + deaths)
        say(`${established} connections made, ${endpoint} died ${deaths} times`);
    }
    for (const [how, count] of Object.entries(client.endedByServer))
      if (!how.startsWith('trouble: ')) say(`${count} streams ended in ${how}`);
  }
  const counts = new Map<string, number>();
  for (const what of wrong) counts.set(what, (counts.get(what) ?? 0) + 1);
  return [...counts].map(
    ([what, count]) => `${report.program}: ${what}${count > 1 ? ` (${count} times)` : ''}`,
  );
}

function tell(report: Report): void {
  const connections = report.clients.flatMap((client) => client.connections);
  const sum = (of: (one: Connections) => number) => connections.reduce((total, one) => total + of(one), 0);
  const figures = {
    ...report.figures,
    connections: sum((one) => one.established),
    'PINGs by the client': sum((one) => one.pings),
  };
  const words = Object.entries(figures).map(([name, value]) => `${name} ${value}`);
  console.log(`${report.program}: ${words.join(', ')}`);
  for (const [error, count] of Object.entries(report.tolerated))
    console.log(`  in trouble ${count}x ${error}`);
}
