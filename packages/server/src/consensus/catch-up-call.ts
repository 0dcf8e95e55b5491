/**
 * The call that returns once a member has applied and logged all that was committed before it. It carries no
 * data.
 */
import type { Done } from '../errors.ts';
import type { Network } from '../transport/network.ts';

const METHOD = 'catch-up';
const NO_DATA = new Uint8Array(0);

/** Registers the callee's side of the call. */
export function onCatchUp(network: Network, catchUp: (done: Done) => void): void {
  network.onCall(METHOD, (_from, _request, done) => {
    catchUp((error) => done(error, error === null ? NO_DATA : null));
  });
}

/** @param done gets an error if `to` is too slow or unreachable */
export function callCatchUp(network: Network, to: bigint, timeoutMs: number, done: Done): void {
  network.call(to, METHOD, NO_DATA, timeoutMs, (error) => done(error));
}
