/** Puts the register of certificates into force on a member that serves clients over TLS. */
import type { TlsEndpoint } from '../tls/endpoint.ts';
import { isListedOnly } from '../tls/pki.ts';
import type { ServerTls } from '../tls/server-tls.ts';
import type { CertifiedMember } from './certified-member.ts';
import type { AuthorityKeeper } from './keeper.ts';
import { clientRulesOf, type Trust } from './standing.ts';

/** The authority of a member with `--setup-dir`. */
export interface OwnAuthority {
  readonly keeper: AuthorityKeeper;
  trust(): Trust;
}

/** @returns null without `setupDirectory` */
export async function startAuthority(
  member: CertifiedMember,
  setupDirectory: string | null,
  tls: ServerTls,
  clients: TlsEndpoint,
): Promise<OwnAuthority | null> {
  let own: OwnAuthority | null = null;
  if (setupDirectory !== null) {
    const keeper = await (await import('./keeper.ts')).AuthorityKeeper.start(member, setupDirectory, tls);
    const { isExternal } = keeper.pki;
    own = { keeper, trust: () => ({ listedOnly: listedOnlyOf(clients), isExternal, rootId: keeper.rootId }) };
  }
  const enforce = (): void => clients.enforce(clientRulesOf(member, own?.trust() ?? null));
  let isDue = false;
  // Many changes may come in one turn, and each would read the whole register.
  const onChange = (): void => {
    if (isDue) return;
    isDue = true;
    member.env.afterPoll(() => {
      isDue = false;
      if (!member.ended) enforce();
    });
  };
  for (const changed of [member.certificates.changed, clients.reloaded, own?.keeper.changed])
    changed?.add(onChange);
  member.auth.observers.add({ onChange });
  member.onStatusChange(onChange);
  enforce();
  return own;
}

function listedOnlyOf({ trusted }: TlsEndpoint): Trust['listedOnly'] {
  if (!trusted.some(isListedOnly)) return 'none';
  return trusted.every(isListedOnly) ? 'all' : 'some';
}
