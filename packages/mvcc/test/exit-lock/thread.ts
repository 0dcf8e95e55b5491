/** A thread that stays in one "transaction" for a while and says when it is through. */
import { workerData } from 'node:worker_threads';
import { type ExitLock, useExitLock, withExitLock } from '../../src/backend/exit-lock.ts';

export interface ThreadData {
  readonly exitLock: ExitLock;
  /** 0 before, 1 inside, 2 through, 3 in the next one, which must not happen. */
  readonly place: Int32Array<SharedArrayBuffer>;
  readonly transactionMs: number;
}

const { exitLock, place, transactionMs } = workerData as ThreadData;
const reach = (where: number): void => {
  Atomics.store(place, 0, where);
  Atomics.notify(place, 0);
};

useExitLock(exitLock);
withExitLock(() => {
  reach(1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, transactionMs);
  reach(2);
});
withExitLock(() => reach(3));
