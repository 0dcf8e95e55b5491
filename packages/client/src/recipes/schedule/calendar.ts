/** The ticks of a cron expression, in epoch ms. The library croner knows the calendar and the time zones. */
import { Cron } from 'croner';
import { localError } from '../../base/errors.ts';

export interface Timetable {
  readonly cron: string;
  readonly timeZone: string;
}

export class Calendar {
  private readonly cron: Cron;

  /** @throws ClientError INVALID_ARGUMENT */
  constructor({ cron, timeZone }: Timetable) {
    try {
      // The library would take a date for a single run.
      if (typeof cron !== 'string' || cron.includes(':')) throw new TypeError('it is not a cron expression');
      // Without a function, it sets no timer.
      this.cron = new Cron(cron, { timezone: timeZone });
      new Date().toLocaleString('en', { timeZone });
    } catch (error) {
      const what = `${JSON.stringify(cron)} in ${JSON.stringify(timeZone)}`;
      throw localError('INVALID_ARGUMENT', `cannot schedule ${what}: ${(error as Error).message}`, error);
    }
  }

  /** The first tick after `timeMs`, or null if there is none. */
  after(timeMs: number): number | null {
    return this.cron.nextRun(new Date(timeMs))?.getTime() ?? null;
  }

  /**
   * The last tick up to `timeMs`. It searches with `after`, so that both agree when the clocks change.
   * @param tickMs any tick up to that time
   */
  lastUpTo(timeMs: number, tickMs: number): number {
    const isDue = (next: number | null): next is number => next !== null && next <= timeMs;
    let [last, beyond] = [tickMs, timeMs];
    while (isDue(this.after(last))) {
      const middle = Math.floor((last + beyond) / 2);
      const next = this.after(middle);
      if (isDue(next)) last = next;
      else beyond = middle;
    }
    return last;
  }
}
