/**
 * Keeps connections from taking the last file descriptors. The log needs one for each new segment, and a
 * member that cannot write its log has to end.
 *
 * POSIX always hands out the lowest free descriptor. So if connections are refused once that number is near
 * the limit, the numbers above it stay free for files, and nothing has to be counted.
 */
import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readSync } from 'node:fs';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import type { Env, Timer } from '../../env.ts';

/** With a limit below four times this, the reserve is a quarter of the limit. */
const RESERVED_DESCRIPTORS = 128;
/** The per-process and the system-wide limit. */
const EXHAUSTED_CODES = new Set(['EMFILE', 'ENFILE']);
const LIMITS_FILE = '/proc/self/limits';
const INTERVAL_MS = 1_000;
const DIAL_RETRY_MS = 50;
/** An operator can change the limit at any time, but reading it costs a tenth of a short connection. */
const LIMIT_KNOWN_MS = 10;

export interface Descriptors {
  /** The number that the next file or connection gets. */
  readonly lowestFree: number;
  /** Infinity if the system does not tell. */
  readonly limit: number;
}

/** Holds the whole table of limits. `readFileSync` would leave several buffers behind for each connection. */
const page = Buffer.allocUnsafeSlow(4096);

let known = { limit: Number.POSITIVE_INFINITY, untilMs: Number.NEGATIVE_INFINITY };

/** @returns null if there is no free descriptor */
export function probeDescriptors(nowMs = performance.now()): Descriptors | null {
  if (nowMs < known.untilMs) {
    try {
      const lowestFree = openSync('/dev/null', 'r');
      closeSync(lowestFree);
      return { lowestFree, limit: known.limit };
    } catch {
      // The full probe tells a shortage from a sandbox.
    }
  }
  const descriptors = readDescriptors();
  if (descriptors !== null) known = { limit: descriptors.limit, untilMs: nowMs + LIMIT_KNOWN_MS };
  return descriptors;
}

function readDescriptors(path = process.platform === 'linux' ? LIMITS_FILE : '/'): Descriptors | null {
  let fd: number | undefined;
  try {
    fd = openSync(path, 'r');
    if (path !== LIMITS_FILE) return { lowestFree: fd, limit: inheritedLimit() };
    const limit = /^Max open files\s+(\d+)/m.exec(page.toString('latin1', 0, readSync(fd, page)))?.[1];
    return { lowestFree: fd, limit: Number(limit ?? Number.POSITIVE_INFINITY) };
  } catch (error) {
    if (EXHAUSTED_CODES.has((error as NodeJS.ErrnoException).code ?? '')) return null;
    if (path === LIMITS_FILE) return readDescriptors('/');
    return { lowestFree: fd ?? 0, limit: Number.POSITIVE_INFINITY };
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

let shellLimit: number | undefined;

/**
 * Jails and older gVisor lack the file of limits, and Node has no cheap call for them. A shell is asked once.
 */
function inheritedLimit(): number {
  if (process.platform !== 'linux') return Number.POSITIVE_INFINITY;
  shellLimit ??= Number(spawnSync('/bin/sh', ['-c', 'ulimit -n'], { encoding: 'latin1' }).stdout);
  return shellLimit || Number.POSITIVE_INFINITY;
}

/** Peers and monitoring may use half of the reserve, so that clients cannot lock them out. */
export function admitsPeer(descriptors = probeDescriptors()): boolean {
  return leavesFree(descriptors, 1 / 2);
}

/** One dial in each turn would be too few for the health checks of a busy member, whose turns are long. */
const DIALS_PER_TURN = 16;
let dials = 0;
let lastDial = Promise.resolve();

/** Resolves when an outgoing connection that can wait leaves half of the reserve free, or on `signal`. */
export function whenDialAllowed(
  signal: AbortSignal,
  admits = admitsPeer,
  hasPlenty = () => leavesFree(probeDescriptors(), 2),
): Promise<void> {
  lastDial = lastDial.then(async () => {
    // Near the limit one in each turn, because a socket gets its descriptor only after `connect` has
    // returned.
    if (++dials % DIALS_PER_TURN !== 0 && hasPlenty()) return;
    await turn();
    while (!signal.aborted && !admits()) await sleep(DIAL_RETRY_MS);
  });
  return lastDial;
}

function leavesFree(descriptors: Descriptors | null, shareOfReserve: number): boolean {
  if (descriptors === null) return false;
  const { lowestFree, limit } = descriptors;
  return lowestFree < limit - shareOfReserve * Math.min(RESERVED_DESCRIPTORS, limit / 4);
}

/** Decides on client connections, and logs when refusing them begins and ends. */
export class DescriptorReserve {
  readonly #env: Pick<Env, 'setTimer' | 'log'>;
  readonly #probe: () => Descriptors | null;
  #isExhausted = false;
  #timer: Timer;

  constructor(env: Pick<Env, 'setTimer' | 'log'>, probe = probeDescriptors) {
    this.#env = env;
    this.#probe = probe;
    // Linux always has a limit, so neither its file nor a shell has told it.
    if (process.platform === 'linux' && probe()?.limit === Number.POSITIVE_INFINITY) {
      env.log.log('warn', 'the limit on file descriptors is unknown, so none are kept for the log', {
        hint: 'mount /proc, or keep the limit far above the number of connections',
      });
    }
    this.#timer = env.setTimer(INTERVAL_MS, () => this.#check());
  }

  admitsClient(): boolean {
    const descriptors = this.#probe();
    if (leavesFree(descriptors, 1)) return true;
    if (!this.#isExhausted) {
      const message = 'no file descriptors left: new connections are closed, open ones are served';
      this.#env.log.log('warn', message, { limit: descriptors?.limit });
    }
    this.#isExhausted = true;
    return false;
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** Also notices when there is no descriptor at all, in which case libuv drops connections silently. */
  #check(): void {
    if (this.admitsClient() && this.#isExhausted) {
      this.#isExhausted = false;
      this.#env.log.log('info', 'there are file descriptors again: new connections are served');
    }
    this.#timer = this.#env.setTimer(INTERVAL_MS, () => this.#check());
  }
}
