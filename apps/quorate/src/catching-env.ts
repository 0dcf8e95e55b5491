/**
 * The executable exits after an uncaught error. An embedded server must not do that to its host, so it
 * catches what its own callbacks throw.
 */
import { type Env, withScheduler } from '@quorate/server';

/** Like `env`, but an error from a timer, a deferred callback or a background slice goes to `onError`. */
export function catchingEnv(env: Env, onError: (error: Error) => void): Env {
  const catching = (callback: () => void) => (): void => {
    try {
      callback();
    } catch (error) {
      onError(error instanceof Error ? error : new Error(String(error)));
    }
  };
  // Long jobs get a scheduler of their own, whose turns are among the callbacks that are caught.
  return withScheduler<Env>({
    ...env,
    setTimer: (delayMs, callback) => env.setTimer(delayMs, catching(callback)),
    afterPoll: (callback) => env.afterPoll(catching(callback)),
  });
}
