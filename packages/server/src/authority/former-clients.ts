/** Asks all members for the clients that the end of a rotation would cut off. */
import { printable } from '../logging/printable.ts';
import type { ServedMember } from '../member/views.ts';
import type { MemberInfo } from '../membership/members.ts';
import type { ConnectedClient } from '../tls/client-rules.ts';
import { PeerError } from '../transport/errors.ts';
import { knownCertificates } from './access-rules.ts';

/** The request is the id of the new authority, and the response is a JSON list of descriptions. */
const CALL = 'former-clients';
const TIMEOUT_MS = 3_000;
/** The descriptions end up in the message of an error, whose length is bounded. */
const MAX_NAMED = 10;

/** Whatever holds client connections: the main thread, and the pool of connection threads. */
export interface ClientHolder {
  connectedClients(): readonly ConnectedClient[] | Promise<readonly ConnectedClient[]>;
}

/** @returns what describes the clients whose certificates are not from `authority`, or gives '' if none is */
export function formerClientFinder(
  member: ServedMember,
  holders: readonly ClientHolder[],
): (authority: string) => Promise<string> {
  async function findHere(authority: string): Promise<string[]> {
    const clients = (await Promise.all(holders.map((holder) => holder.connectedClients()))).flat();
    const lasting = new Set(
      knownCertificates(member).flatMap((each) => (each.authority === authority ? each.id : [])),
    );
    const former = clients.filter(({ id }) => !lasting.has(id));
    return [...new Set(former.map(({ user, address }) => `${printable(user)} from ${address}`))];
  }

  function findAt({ id, name }: MemberInfo, authority: string): Promise<string[]> {
    if (id === member.memberId) return findHere(authority);
    return new Promise((resolve) =>
      member.network.call(id, CALL, Buffer.from(authority), TIMEOUT_MS, (error, response) => {
        if (response !== null) resolve(JSON.parse(Buffer.from(response).toString()));
        // A member that is down has no clients.
        else if (error instanceof PeerError && error.code === 'PEER_UNREACHABLE') resolve([]);
        else resolve([`perhaps some at ${printable(name)}, which does not say`]);
      }),
    );
  }

  member.network.onCall(CALL, (_from, request, done) => {
    findHere(Buffer.from(request).toString()).then(
      (found) => done(null, Buffer.from(JSON.stringify(found))),
      (error: Error) => done(error, null),
    );
  });

  return async (authority) => {
    const found = await Promise.all(member.members().map((each) => findAt(each, authority)));
    const all = [...new Set(found.flat())].sort();
    const rest = all.length > MAX_NAMED ? `, and ${all.length - MAX_NAMED} more` : '';
    return all.slice(0, MAX_NAMED).join(', ') + rest;
  };
}
