/**
 * One member as a process: started, killed, paused and started again in the same folder, under one name.
 *
 * Signals go only to the process started here. The output of all incarnations is appended to one log file.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, cpSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { spawnBound } from '../process/child.ts';
import {
  cleanEnvironment,
  type ServerCommand,
  type ServerKind,
  serverCommand,
} from '../process/server-process.ts';

export interface MemberPlace {
  readonly name: string;
  /** What clients and peers dial: the proxies. */
  readonly clientPort: number;
  readonly peerPort: number;
  /** What the process listens on. */
  readonly ownClientPort: number;
  readonly ownPeerPort: number;
  readonly folder: string;
  /** By default `data` in the folder. */
  readonly dataDirectory?: string | undefined;
  /** The flags must then name the certificates. */
  readonly hasPeerTls?: boolean;
}

export class ClusterMember {
  readonly kind: ServerKind;
  readonly place: MemberPlace;
  readonly #flags: readonly string[];
  readonly #env: Readonly<Record<string, string>>;
  #child: ChildProcess | null = null;
  #ended: Promise<number | null> = Promise.resolve(null);
  #paused = false;
  /** Number of restarts so far; -1 before the first start. */
  incarnation = -1;
  /** Exits that the test did not ask for. */
  readonly unexpectedEnds: {
    readonly incarnation: number;
    readonly code: number | null;
    readonly signal: string | null;
  }[] = [];
  #asked = false;
  /** Another build to run from the next start on. Undefined: the usual program of its kind. */
  command: ServerCommand | undefined;
  /** Called when a process has been started, and when it has exited. */
  onRunningChange: () => void = () => {};

  constructor(
    kind: ServerKind,
    place: MemberPlace,
    flags: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ) {
    this.kind = kind;
    this.place = place;
    this.#flags = flags;
    this.#env = env;
  }

  get name(): string {
    return this.place.name;
  }

  get dataDirectory(): string {
    return this.place.dataDirectory ?? join(this.place.folder, 'data');
  }

  get logFile(): string {
    return join(this.place.folder, 'log');
  }

  /** Through the client proxy. */
  get endpoint(): string {
    return `127.0.0.1:${this.place.clientPort}`;
  }

  /** Bypasses the proxy, for observers. */
  get directEndpoint(): string {
    return `127.0.0.1:${this.place.ownClientPort}`;
  }

  get peerUrl(): string {
    return this.#peerUrlAt(this.place.peerPort);
  }

  #peerUrlAt(port: number): string {
    return `${this.place.hasPeerTls ? 'https' : 'http'}://127.0.0.1:${port}`;
  }

  get isRunning(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  get isPaused(): boolean {
    return this.#paused;
  }

  get pid(): number {
    return this.isRunning ? (this.#child?.pid ?? -1) : -1;
  }

  /** Starts the process without waiting for it to serve. `more` applies to this start only. */
  start(
    cluster: { readonly initial: string; readonly state: 'new' | 'existing' },
    more: readonly string[] = [],
  ): void {
    if (this.isRunning) throw new Error(`${this.name} is running`);
    mkdirSync(this.place.folder, { recursive: true });
    const { program, leading } = this.command ?? serverCommand(this.kind);
    const { place } = this;
    const log = openSync(this.logFile, 'a');
    writeSync(log, `---- life ${this.incarnation + 1}\n`);
    const child = spawnBound(
      program,
      [
        ...leading,
        `--name=${place.name}`,
        `--data-dir=${this.dataDirectory}`,
        `--listen-client-urls=http://127.0.0.1:${place.ownClientPort}`,
        `--advertise-client-urls=http://${this.endpoint}`,
        `--listen-peer-urls=${this.#peerUrlAt(place.ownPeerPort)}`,
        `--initial-advertise-peer-urls=${this.peerUrl}`,
        `--initial-cluster=${cluster.initial}`,
        `--initial-cluster-state=${cluster.state}`,
        ...this.#flags,
        ...more,
      ],
      { stdio: ['ignore', log, log], env: { ...cleanEnvironment(), ...this.#env } },
    );
    closeSync(log);
    this.#child = child;
    this.#paused = false;
    this.#asked = false;
    this.onRunningChange();
    const incarnation = ++this.incarnation;
    this.#ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        if (!this.#asked) this.unexpectedEnds.push({ incarnation, code, signal });
        this.onRunningChange();
        resolve(code);
      });
      child.once('error', () => resolve(-1));
    });
  }

  /** Resolves with the exit code of the present incarnation. */
  get ended(): Promise<number | null> {
    return this.#ended;
  }

  /** Marks the next exit as expected, for faults that make the process stop itself. */
  expectEnd(): void {
    this.#asked = true;
  }

  async end(signal: NodeJS.Signals): Promise<number | null> {
    if (this.isRunning) {
      this.#asked = true;
      this.#child?.kill(signal);
      // A stopped process takes no other signal than SIGKILL.
      if (this.#paused && signal !== 'SIGKILL') this.continue();
    }
    return this.#ended;
  }

  pause(): void {
    if (!this.isRunning) return;
    this.#child?.kill('SIGSTOP');
    this.#paused = true;
  }

  continue(): void {
    if (this.isRunning) this.#child?.kill('SIGCONT');
    this.#paused = false;
  }

  /** A member with these flags and a copy of this data, which listens elsewhere. It is not started. */
  copy(ports: Pick<MemberPlace, 'ownClientPort' | 'ownPeerPort'>): ClusterMember {
    const place = { ...this.place, ...ports, folder: `${this.place.folder}-copy`, dataDirectory: undefined };
    const copy = new ClusterMember(this.kind, place, this.#flags, this.#env);
    copy.command = this.command;
    cpSync(this.dataDirectory, copy.dataDirectory, { recursive: true });
    return copy;
  }

  /** Throws the data away; the member must be down. */
  wipe(): void {
    if (this.isRunning) throw new Error(`${this.name} is running`);
    rmSync(this.dataDirectory, { recursive: true, force: true });
  }

  /** The last 64 kB of the member's output. */
  output(): string {
    return readFileSync(this.logFile, 'utf8').slice(-65_536);
  }
}
