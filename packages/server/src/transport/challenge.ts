/** The responder's side of the exchange of proofs that `gatekeeper.ts` describes. */
import { timingSafeEqual } from 'node:crypto';
import { type Metadata, Status, type StreamCall, type StreamListener } from '@quorate/grpc-server';
import type { Env } from '../env.ts';
import { formatId } from '../membership/ids.ts';
import { PeerError } from './errors.ts';
import { decodeFrames, encodeFrames } from './frames.ts';
import type { Gatekeeper, Opening, Proof } from './gatekeeper.ts';
import { CHALLENGE_FIELD, parseId, TICKET_FIELD } from './handshake.ts';
import type { TransportContext } from './options.ts';

const CHALLENGE_BYTES = 16;

export function newChallenge(env: Env): string {
  return Buffer.from(env.randomBytes(CHALLENGE_BYTES)).toString('hex');
}

export function isChallenge(text: string): boolean {
  return /^[0-9a-f]{32}$/.test(text);
}

/**
 * Exchanges proofs with the caller of a stream, and then hands the stream to `serve`.
 * @param serve gets null if the caller has shown no key: it offers none, means another member, or has failed
 */
export function challengeCaller(
  { env, own, limits, gatekeeper }: TransportContext,
  call: StreamCall,
  serve: (proof: Proof | null) => StreamListener,
): StreamListener {
  const field = (name: string): string => `${call.metadata.get(name) ?? ''}`;
  const caller = parseId(field('quorate-from'));
  const callerChallenge = field(CHALLENGE_FIELD);
  const isForUs =
    field('quorate-cluster-id') === formatId(own.clusterId) && field('quorate-to') === formatId(own.memberId);
  if (gatekeeper === null || caller === null || !isForUs || !isChallenge(callerChallenge)) return serve(null);
  const opening = { caller, responder: own.memberId, callerChallenge, responderChallenge: newChallenge(env) };
  call.write(encodeFrames([gatekeeper.prove(opening)]));
  let served: StreamListener | null = null;
  const giveUp = (): void => {
    timer.cancel();
    if (served === null) call.end(Status.UNAUTHENTICATED, 'the caller has sent no proof');
  };
  // Poll first, since the proof may be waiting in the socket.
  const timer = env.setTimer(limits.handshakeMs, () => env.afterPoll(giveUp));
  call.onCancel(() => timer.cancel());
  return {
    onMessage: (bytes) => {
      if (served !== null) return served.onMessage(bytes);
      timer.cancel();
      served = serve(readProof(gatekeeper, bytes, opening));
    },
    onHalfClose: () => (served === null ? giveUp() : served.onHalfClose()),
  };
}

function readProof(gatekeeper: Gatekeeper, bytes: Uint8Array, opening: Opening): Proof | null {
  try {
    const [frame] = decodeFrames(bytes);
    return frame === undefined ? null : gatekeeper.verify(frame, opening);
  } catch (error) {
    if (error instanceof PeerError) return null;
    throw error;
  }
}

/**
 * Calls and dial-backs have no exchange of their own. They quote the challenge that their member's control
 * stream was given, which only the two ends of that stream know.
 */
export function quotesTicket(metadata: Pick<Metadata, 'get'>, { opening }: Proof): boolean {
  const quoted = Buffer.from(metadata.get(TICKET_FIELD) ?? '');
  const ticket = Buffer.from(opening.responderChallenge);
  return quoted.length === ticket.length && timingSafeEqual(quoted, ticket);
}
