/**
 * A cluster of real Quorate or etcd processes, with a fault-injecting proxy on every link.
 *
 *   const cluster = await Cluster.start({ kind: 'etcd', size: 3 });
 *   const leader = await cluster.waitForLeader();
 *   cluster.mesh.cut([leader.name], cluster.others(leader));
 *   ...
 *   await cluster.stop();          // ends exactly the processes started here and removes the folder
 *
 * Every wait has a timeout. After a failure, `stop({ keepLogs: true })` keeps the logs and reports their
 * path.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Member, services } from '@quorate/proto';
import { type ServerCommand, type ServerKind, threadFlags } from '../process/server-process.ts';
import { type CallResult, Connection, headerOf, hex } from './connection.ts';
import { ClusterMember, type MemberPlace } from './member.ts';
import { Mesh } from './mesh.ts';
import { stablePorts } from './ports.ts';

export interface ClusterOptions {
  readonly kind: ServerKind;
  readonly size: number;
  /** Another build for the members to start with. */
  readonly command?: ServerCommand;
  /** Flags in etcd's form, for every member. */
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Environment variables for an individual member. */
  readonly envOf?: (name: string) => Readonly<Record<string, string>>;
  readonly heartbeatMs?: number;
  readonly electionMs?: number;
  /**
   * Where a member keeps its data; by default a folder of the cluster. For folders on special file systems.
   */
  readonly folderOf?: (name: string) => string;
  /** Where a member keeps its data alone, for a disk that must not take the member's output with it. */
  readonly dataDirectoryOf?: (name: string) => Promise<string>;
  readonly readyTimeoutMs?: number;
}

export interface MemberStatus {
  readonly member: string;
  readonly leader: string;
  readonly term: number;
  readonly revision: number;
  readonly appliedIndex: number;
  readonly isLearner: boolean;
}

const HEARTBEAT_MS = 100;
const ELECTION_MS = 1000;
/** Generous, because a cluster starts slowly on a busy machine. */
const READY_MS = 60_000;

export class Cluster {
  readonly kind: ServerKind;
  readonly electionMs: number;
  readonly members: ClusterMember[] = [];
  readonly mesh: Mesh;
  readonly folder: string;
  readonly #options: ClusterOptions;
  readonly #token: string;
  /** Direct connections that bypass the proxies, and so the injected faults. */
  readonly #observers = new Map<string, Connection>();
  readonly #ids = new Map<string, string>();

  private constructor(options: ClusterOptions) {
    this.kind = options.kind;
    this.electionMs = options.electionMs ?? ELECTION_MS;
    this.#options = options;
    this.folder = mkdtempSync(join(tmpdir(), `${options.kind}-cluster-`));
    this.#token = this.folder.slice(-6);
    this.mesh = new Mesh(() => new Map(this.running().map((member) => [member.pid, member.name])));
  }

  /** All members serve when this resolves. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = new Cluster(options);
    try {
      for (let number = 1; number <= options.size; number++) await cluster.prepare(`m${number}`);
      const initial = cluster.initialCluster(cluster.members);
      for (const member of cluster.members) member.start({ initial, state: 'new' });
      await cluster.waitUntilServing(cluster.members, options.readyTimeoutMs ?? READY_MS);
      return cluster;
    } catch (error) {
      await cluster.stop({ keepLogs: true });
      throw error;
    }
  }

  /** Allocates a folder, ports and proxies for a member without starting it. */
  async prepare(name: string): Promise<ClusterMember> {
    const [clientPort, peerPort, ownClientPort, ownPeerPort] = (await stablePorts(4)) as [
      number,
      number,
      number,
      number,
    ];
    const folder = this.#options.folderOf?.(name) ?? join(this.folder, name);
    const dataDirectory = await this.#options.dataDirectoryOf?.(name);
    const place: MemberPlace = {
      name,
      clientPort,
      peerPort,
      ownClientPort,
      ownPeerPort,
      folder,
      dataDirectory,
    };
    mkdirSync(folder, { recursive: true });
    const flags = [
      `--initial-cluster-token=${this.#token}`,
      `--heartbeat-interval=${this.#options.heartbeatMs ?? HEARTBEAT_MS}`,
      `--election-timeout=${this.electionMs}`,
      ...threadFlags(this.kind),
      ...(this.#options.flags ?? []),
    ];
    const member = new ClusterMember(this.kind, place, flags, {
      ...this.#options.env,
      ...this.#options.envOf?.(name),
    });
    member.command = this.#options.command;
    // The others take a refusal for the end of the process, which a proxy would hide.
    member.onRunningChange = () => this.mesh.setRefusing(member.place.peerPort, !member.isRunning);
    await this.mesh.proxy(name, clientPort, ownClientPort, 'clients');
    await this.mesh.proxy(name, peerPort, ownPeerPort, 'members');
    this.members.push(member);
    return member;
  }

  /** The value of `--initial-cluster` for these members. */
  initialCluster(members: readonly ClusterMember[]): string {
    return members.map((member) => `${member.name}=${member.peerUrl}`).join(',');
  }

  /** Starts a member again, in its folder. */
  restart(member: ClusterMember, more: readonly string[] = []): void {
    member.start({ initial: this.initialCluster(this.members), state: 'existing' }, more);
  }

  member(name: string): ClusterMember {
    const member = this.members.find((candidate) => candidate.name === name);
    if (member === undefined) throw new Error(`no member ${name}`);
    return member;
  }

  running(): ClusterMember[] {
    return this.members.filter((member) => member.isRunning);
  }

  /** Names of all members but these. */
  others(...these: readonly ClusterMember[]): string[] {
    return this.members.filter((member) => !these.includes(member)).map((member) => member.name);
  }

  /** A direct connection that bypasses the proxies. */
  observer(member: ClusterMember): Connection {
    const connection = this.#observers.get(member.name) ?? new Connection(member.directEndpoint);
    this.#observers.set(member.name, connection);
    return connection;
  }

  async status(member: ClusterMember, timeoutMs = 500): Promise<MemberStatus | null> {
    if (!member.isRunning) return null;
    const method = services['etcdserverpb.Maintenance'].Status;
    const result = await this.observer(member).call(method, {}, timeoutMs);
    if (!result.ok) return null;
    const { response } = result;
    const status = {
      member: headerOf(response).member,
      leader: response.leader === 0n ? '' : hex(response.leader),
      term: Number(response.raftTerm),
      revision: headerOf(response).revision,
      appliedIndex: Number(response.raftAppliedIndex),
      isLearner: response.isLearner,
    };
    this.#ids.set(status.member, member.name);
    return status;
  }

  /** Looks up a member by its hexadecimal id, as learned from status responses. */
  byId(id: string): ClusterMember | null {
    const name = this.#ids.get(id);
    return name === undefined ? null : this.member(name);
  }

  /** The leader according to the member with the highest term. */
  async leader(): Promise<ClusterMember | null> {
    const statuses = await Promise.all(
      this.members.map((member) => (member.isPaused ? null : this.status(member))),
    );
    const led = statuses.filter((status) => status !== null && status.leader !== '');
    const newest = led.sort((a, b) => b!.term - a!.term)[0];
    return newest === undefined || newest === null ? null : this.byId(newest.leader);
  }

  async waitForLeader(timeoutMs = READY_MS, not?: ClusterMember): Promise<ClusterMember> {
    const giveUp = performance.now() + timeoutMs;
    while (performance.now() < giveUp) {
      const leader = await this.leader();
      if (leader !== null && leader !== not && leader.isRunning) return leader;
      await sleep(20);
    }
    throw new Error(`no leader within ${timeoutMs} ms`);
  }

  /** Waits until each member answers a linearizable read on a direct connection. */
  async waitUntilServing(members: readonly ClusterMember[], timeoutMs = READY_MS): Promise<void> {
    const giveUp = performance.now() + timeoutMs;
    await Promise.all(
      members.map(async (member) => {
        let last = 'nothing tried';
        let patienceMs = 1000;
        while (performance.now() < giveUp) {
          if (!member.isRunning) throw new Error(`${member.name} ended:\n${member.output().slice(-4000)}`);
          const askedMs = performance.now();
          const result = await this.read(member, patienceMs);
          if (result.ok) return;
          // On a busy machine, a member that serves may need more than a second for every answer.
          if (performance.now() - askedMs > 0.9 * patienceMs) patienceMs = Math.min(2 * patienceMs, 8000);
          last = result.error;
          await sleep(20);
        }
        const log = member.output().slice(-2000);
        throw new Error(`${member.name} does not serve within ${timeoutMs} ms: ${last}\n${log}`);
      }),
    );
  }

  read(member: ClusterMember, timeoutMs: number): Promise<CallResult<unknown>> {
    const method = services['etcdserverpb.KV'].Range;
    return this.observer(member).call(method, { key: Buffer.from('\0ready') }, timeoutMs);
  }

  async memberList(through: ClusterMember, timeoutMs = 2000): Promise<readonly Member[]> {
    const method = services['etcdserverpb.Cluster'].MemberList;
    const result = await this.observer(through).call(method, {}, timeoutMs);
    if (!result.ok) throw new Error(`member list from ${through.name}: ${result.error}`);
    return result.response.members;
  }

  /** Stops tracking the member. Its ports stay reserved. */
  forget(member: ClusterMember): void {
    this.members.splice(this.members.indexOf(member), 1);
    this.#observers.get(member.name)?.close();
    this.#observers.delete(member.name);
  }

  /** Heals all links, resumes or restarts the members as needed, and waits until all are serving. */
  async healAll(timeoutMs = READY_MS): Promise<void> {
    this.mesh.healAll();
    for (const member of this.members) {
      if (member.isPaused) member.continue();
      if (!member.isRunning) this.restart(member);
    }
    await this.waitUntilServing(this.members, timeoutMs);
  }

  async stop(options: { readonly keepLogs?: boolean } = {}): Promise<void> {
    for (const connection of this.#observers.values()) connection.close();
    await Promise.all(this.members.map((member) => member.end('SIGKILL')));
    await this.mesh.close();
    if (options.keepLogs === true) console.error(`logs are in ${this.folder}`);
    else {
      for (const member of this.members) rmSync(member.place.folder, { recursive: true, force: true });
      rmSync(this.folder, { recursive: true, force: true });
    }
  }
}
