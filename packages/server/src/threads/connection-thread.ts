/** One connection thread, as the main thread sees it. Its program is `connection-worker.ts`. */

import type { Socket } from 'node:net';
import type { Worker } from 'node:worker_threads';
import { Channel, Dispatcher, type DispatcherOptions, InputBudget } from '@quorate/grpc-server/relay';
import type { CachedMember } from '../member/views.ts';
import type { ConnectedClient } from '../tls/client-rules.ts';
import type { Security } from '../tls/listen.ts';
import { moveSocket } from '../unsafe/move-socket.ts';
import type { Command, FromThread, Sample, ThreadData, ToThread } from './protocol.ts';
import { isStalled, type Pulse, type PulseWords } from './pulse.ts';
import { ThreadLoad } from './thread-load.ts';

/** How long a thread that does not respond may delay a scrape or a shutdown. So may a slow HTTP client. */
const PATIENCE_MS = 2_000;

export class ConnectionThread {
  /** Resolves with null once the thread serves, or with the reason why it never will. */
  readonly started: Promise<Error | null>;
  /** As of the last `collect`. */
  samples: readonly Sample[] = [];
  readonly #member: CachedMember;
  readonly #worker: Worker;
  readonly #channel: Channel<ToThread, FromThread>;
  readonly #connections = new Int32Array(new SharedArrayBuffer(4));
  readonly #commands = new Map<number, () => void>();
  readonly #pulseWords: PulseWords;
  readonly #load = new ThreadLoad();
  #clients: readonly ConnectedClient[] = [];
  #nextCommandId = 0;
  #isTerminating = false;
  /** It has exited, or was given up because it hangs. */
  #isGone = false;

  /**
   * If the thread dies or hangs after it has started, the member ends.
   * @param worker has had no message yet
   */
  constructor(
    worker: Worker,
    member: CachedMember,
    pulse: Pulse,
    data: Omit<ThreadData, 'connections' | 'pulse'>,
    dispatch: Omit<DispatcherOptions, 'channel'>,
  ) {
    this.#member = member;
    this.#worker = worker;
    const onHang = (): void => {
      // Its exit is not awaited: a thread that hangs in native code cannot be terminated.
      void worker.terminate();
      onGone('it hangs');
    };
    const words = pulse.addFollower(onHang, () => {
      if (this.#isGone) return;
      member.log('warn', 'a connection thread does not respond: the member is not ready', {
        hint: 'check whether the member is short of CPU or swaps',
      });
    });
    this.#pulseWords = words;
    worker.postMessage({ ...data, connections: this.#connections, pulse: words } satisfies ThreadData);
    this.#channel = new Channel(
      this.#worker,
      (callback) => member.env.afterPoll(callback),
      new InputBudget(member.env),
    );
    this.#channel.onObject = (message) => this.#receive(message);
    const dispatcher = new Dispatcher({ ...dispatch, channel: this.#channel });

    const { promise, resolve } = Promise.withResolvers<Error | null>();
    this.started = promise;
    let hasStarted = false;
    let failure: unknown = 'it exited';
    this.#worker.once('message', () => {
      hasStarted = true;
      resolve(null);
    });
    this.#worker.on('error', (error) => {
      failure = error;
    });
    const onGone = (cause: unknown): void => {
      if (this.#isGone) return;
      this.#isGone = true;
      const error = new Error(`a connection thread failed: ${cause}`, { cause });
      if (hasStarted && !this.#isTerminating) member.abort(error);
      resolve(error);
      dispatcher.close();
      for (const done of this.#commands.values()) done();
    };
    this.#worker.on('exit', () => onGone(failure));
    // Any answer shows that it has started.
    void this.#run({ kind: 'flush' }, PATIENCE_MS);
  }

  get connections(): number {
    return Atomics.load(this.#connections, 0);
  }

  /** Whether it has had no turn for some seconds, so that its clients get nothing. */
  get isStalled(): boolean {
    return isStalled(this.#pulseWords);
  }

  /** Whether it is busy, or has many connections. */
  hasHighLoad(): boolean {
    return this.#load.isHigh(this.connections, this.#worker.performance.eventLoopUtilization());
  }

  /**
   * Moves a paused TCP socket to the thread, with the input that it has buffered.
   * @param decline gets the connection instead if it cannot be moved
   */
  async adopt(socket: Socket, security: Security, decline: (socket: Socket) => void): Promise<void> {
    Atomics.add(this.#connections, 0, 1);
    if ((await this.started) !== null) return decline(socket);
    // The client may have gone while the thread started.
    if (socket.destroyed) return void Atomics.sub(this.#connections, 0, 1);
    // Without a length, Node returns only the first chunk.
    const buffered = socket.readableLength > 0 ? socket.read(socket.readableLength) : [];
    // A copy, since a message takes along all of the memory that its view is of.
    const input = new Uint8Array(buffered);
    const left = moveSocket(socket, (list) =>
      this.#channel.post({ kind: 'connection', socket, input, security }, list),
    );
    if (left === null) return;
    Atomics.sub(this.#connections, 0, 1);
    left.unshift(input);
    decline(left);
  }

  post(message: ToThread): void {
    this.#channel.post(message);
  }

  /** Refreshes `samples`. */
  collect(): Promise<void> {
    return this.#run({ kind: 'collect' }, PATIENCE_MS);
  }

  async connectedClients(): Promise<readonly ConnectedClient[]> {
    await this.#run({ kind: 'list-clients' }, PATIENCE_MS);
    return this.#clients;
  }

  /** As `GrpcServer.close`. */
  close(graceMs: number): Promise<void> {
    return this.#run({ kind: 'close', graceMs }, graceMs + PATIENCE_MS);
  }

  /** Lets the thread write the responses that it has been sent, and ends it. */
  async terminate(): Promise<void> {
    this.#isTerminating = true;
    await this.#run({ kind: 'flush' }, PATIENCE_MS);
    if (!this.#isGone) await this.#worker.terminate();
  }

  /** Resolves when the command is done, the time is up, or the thread is gone. */
  async #run(command: Command, timeoutMs: number): Promise<void> {
    if (this.#isGone) return;
    const id = this.#nextCommandId++;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#member.env.setTimer(timeoutMs, resolve);
    this.#commands.set(id, resolve);
    this.post({ ...command, id });
    await promise;
    timer.cancel();
    this.#commands.delete(id);
  }

  #receive(message: FromThread): void {
    if (message.kind === 'log') this.#member.env.log.log(...message.line);
    else {
      this.#clients = message.clients ?? this.#clients;
      this.samples = message.samples ?? this.samples;
      this.#commands.get(message.id)?.();
    }
  }
}
