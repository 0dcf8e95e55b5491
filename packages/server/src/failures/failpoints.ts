/**
 * Failpoints: named places where a test can make the member crash, throw or pause.
 *
 * They are set with `FP=name:action[:nth][,...]`, which is refused unless NODE_ENV is `test`. The actions are
 * `kill` (SIGKILL), `throw` and `sleep=<ms>` (blocks the thread). `nth` picks the visit that triggers the
 * action, by default the first. `quorate --list-failpoints` prints the names.
 *
 *     FP=walAfterSync:kill:100             dies after the 100th sync, before it is reported
 *     FP=beforeApplyStep:throw:3           throws at the third operation inside a txn
 */
import { MVCC_FAILPOINTS } from '@quorate/mvcc';
import { WAL_FAILPOINTS } from '@quorate/wal';

/** Marks a place. Called on hot paths: an inactive one must cost nothing but the call. */
export type Failpoint = (name: string) => void;

export const NO_FAILPOINTS: Failpoint = () => {};

export const SERVER_FAILPOINTS = [
  /** A batch is about to be given to the log. */
  'raftBeforeSave',
  /** A batch is durable; raft has not heard of it. */
  'raftAfterSave',
  /** Everything one `Ready` asked for has been started. */
  'raftBeforeAdvance',
  /** Messages that need not wait for the local disk are about to be sent. */
  'raftBeforeLeaderSend',
  /** Messages that promise durability are about to leave. */
  'raftBeforeFollowerSend',
  /** An operation is about to be applied. */
  'beforeApplyEntry',
  /** Within a txn: one of its operations is about to run. */
  'beforeApplyStep',
  /** An operation has run, but its changes are not visible yet. */
  'beforeStoreCommit',
  /** The changes are visible in memory, but watchers and the client have not been told. */
  'afterStoreCommit',
  /** The answer to a proposal is about to be given. */
  'beforeAnswer',
  /** Start-up: the folder is locked, nothing is open. */
  'startAfterLock',
  /** Start-up: the log was created, its first entries were not written. */
  'startBeforeBootstrap',
  /** Start-up: log and store are open and agree; nothing is replayed. */
  'startBeforeReplay',
  /** A snapshot is fully received; the intent file is not written yet. */
  'installBeforeIntent',
  /** The intent file is written; the store is still the old one. */
  'installBeforeStore',
  /** The store is replaced; the log is still the old one. */
  'installBeforeLog',
  /** Store and log are replaced; the intent file still exists. */
  'installAfterLog',
  /** WAL segments are about to be deleted. */
  'beforeLogRelease',
] as const;

/** The failpoints of all packages, sorted. */
export function listFailpoints(): readonly string[] {
  return [...SERVER_FAILPOINTS, ...WAL_FAILPOINTS, ...MVCC_FAILPOINTS].sort();
}

/** `FP` is malformed, or is set outside tests. */
export class FailpointError extends Error {
  override readonly name = 'FailpointError';
  readonly code = 'FAILPOINT';
}

export type FailpointAction =
  { readonly kind: 'kill' } | { readonly kind: 'throw' } | { readonly kind: 'sleep'; readonly ms: number };

export interface FailpointPlan {
  readonly name: string;
  readonly action: FailpointAction;
  /** Which visit triggers the action, counting from 1. */
  readonly nth: number;
}

/** Implemented for a real process in `../node/failpoint-actions.ts`. */
export interface FailpointActions {
  kill(): void;
  /** Blocks the thread. */
  sleep(ms: number): void;
}

/** @throws FailpointError */
export function parseFailpoints(text: string): readonly FailpointPlan[] {
  const known = new Set(listFailpoints());
  return text
    .split(',')
    .filter((item) => item !== '')
    .map((item) => {
      const [name = '', action = '', nth = '1', ...rest] = item.split(':');
      if (!known.has(name)) throw new FailpointError(`no failpoint is named "${name}"`);
      if (rest.length > 0 || !/^[1-9]\d{0,8}$/.test(nth))
        throw new FailpointError(`"${item}" is not name:action[:nth]`);
      return { name, action: parseAction(action), nth: Number(nth) };
    });
}

function parseAction(text: string): FailpointAction {
  if (text === 'kill' || text === 'throw') return { kind: text };
  const sleep = /^sleep=(\d{1,6})$/.exec(text);
  if (sleep !== null) return { kind: 'sleep', ms: Number(sleep[1]) };
  throw new FailpointError(`"${text}" is not kill, throw or sleep=<ms>`);
}

/**
 * The failpoints that the environment asks for.
 * @param variables `FP` and `NODE_ENV` of the process
 * @throws FailpointError when failpoints are set outside tests
 */
export function failpointsFrom(
  variables: { readonly FP?: string | undefined; readonly NODE_ENV?: string | undefined },
  actions: FailpointActions,
): Failpoint {
  if (variables.FP === undefined || variables.FP === '') return NO_FAILPOINTS;
  if (variables.NODE_ENV !== 'test')
    throw new FailpointError('FP is set, but failpoints are for tests: NODE_ENV is not "test"');
  return activate(parseFailpoints(variables.FP), actions);
}

export function activate(plans: readonly FailpointPlan[], actions: FailpointActions): Failpoint {
  const visits = new Map<string, number>();
  return (name) => {
    const visit = (visits.get(name) ?? 0) + 1;
    visits.set(name, visit);
    for (const plan of plans) {
      if (plan.name !== name || plan.nth !== visit) continue;
      if (plan.action.kind === 'kill') actions.kill();
      else if (plan.action.kind === 'sleep') actions.sleep(plan.action.ms);
      else throw new Error(`failpoint ${name}`);
    }
  };
}
