/**
 * Lets two servers under load take short turns, so that both meet the same machine.
 *
 * A shared machine changes its speed by tens of percent within minutes. Stopping the server that waits
 * also stops its background work, and with it its closed-loop clients.
 */

/** Short against changes of speed and election timeouts, long against a call. */
export const TURN_MS = 200;

interface Player {
  readonly pids: readonly number[];
  readonly start: () => void;
}

/** The wall time in which each server runs for at least `seconds`. Whole rounds give both the same share. */
export function wallSec(seconds: number, turnMs = TURN_MS): number {
  return (2 * turnMs * Math.ceil((seconds * 1_000) / turnMs)) / 1_000;
}

export class Turns {
  readonly #turnMs: number;
  #players: Player[] = [];
  #loads: Promise<unknown>[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(turnMs = TURN_MS) {
    this.#turnMs = turnMs;
  }

  /**
   * Call this once for each server. Both loads begin together, and both calls settle when both have ended.
   */
  async take<T>(pids: readonly number[], load: () => Promise<T>): Promise<T> {
    const loads = this.#loads;
    const players = this.#players;
    const started = new Promise<void>((start) => players.push({ pids, start }));
    const result = started.then(load);
    if (loads.push(result) === 2) {
      this.#players = [];
      this.#loads = [];
      for (const { start } of players) start();
      this.#alternate(players, performance.now(), 0);
    }
    await started;
    await Promise.allSettled(loads);
    clearTimeout(this.#timer);
    signal(pids, 'SIGCONT');
    return result;
  }

  #alternate(players: readonly Player[], fromMs: number, turn: number): void {
    signal(players[(turn + 1) % 2]!.pids, 'SIGSTOP');
    signal(players[turn % 2]!.pids, 'SIGCONT');
    const leftMs = fromMs + (turn + 1) * this.#turnMs - performance.now();
    this.#timer = setTimeout(() => this.#alternate(players, fromMs, turn + 1), Math.max(0, leftMs));
  }
}

function signal(pids: readonly number[], name: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, name);
    } catch (error) {
      // The load of a server that has ended fails, and says more than a timer could.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

/** The geometric mean and, of several, its standard error. */
export function summarize(ratios: readonly number[]): string {
  const average = (numbers: readonly number[]) => numbers.reduce((sum, one) => sum + one) / numbers.length;
  const logs = ratios.map(Math.log);
  const mean = average(logs);
  const ratio = Math.exp(mean);
  if (logs.length === 1) return `${ratio.toFixed(3)}x`;
  const error = ratio * Math.sqrt(average(logs.map((log) => (log - mean) ** 2)) / (logs.length - 1));
  return `${ratio.toFixed(3)}x ± ${error.toFixed(3)}`;
}
