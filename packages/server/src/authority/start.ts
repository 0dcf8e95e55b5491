/** Puts the register of certificates into force on a member that serves clients over TLS. */
import type { Warning } from '@quorate/proto';
import { printable } from '../logging/printable.ts';
import type { MetricsSource } from '../telemetry/metrics-source.ts';
import type { TlsEndpoint } from '../tls/endpoint.ts';
import { isListedOnly } from '../tls/pki.ts';
import type { ServerTls } from '../tls/server-tls.ts';
import { clientRulesOf, type Trust } from './access-rules.ts';
import type { CertifiedMember } from './certified-member.ts';
import { endingUsers } from './expiry.ts';
import { type ClientHolder, formerClientFinder } from './former-clients.ts';
import type { AuthorityKeeper } from './keeper.ts';

/** The authority of a member with `--setup-dir`. */
export interface OwnAuthority extends MetricsSource {
  readonly keeper: AuthorityKeeper;
  /** Those that `findFormerClients` asks on this member. */
  readonly clientHolders: ClientHolder[];
  trust(): Trust;
  /** Describes the clients of all members whose certificates are not from this authority, or gives ''. */
  findFormerClients(authority: string): Promise<string>;
  warnings(): Warning[];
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
    const clientHolders: ClientHolder[] = [clients];
    own = {
      keeper,
      clientHolders,
      trust: () => ({ listedOnly: listedOnlyOf(clients), isExternal, rootId: keeper.rootId }),
      findFormerClients: formerClientFinder(member, clientHolders),
      warnings: () => warningsOf(member, keeper),
      collect(sink) {
        for (const [user, endMs] of endingUsers(member.certificates, member.env.wallMs()))
          sink.value('quorate_user_certificate_expiry_timestamp_seconds', endMs / 1_000, { user });
      },
    };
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

function warningsOf({ certificates, env }: CertifiedMember, { pki }: AuthorityKeeper): Warning[] {
  const nowMs = env.wallMs();
  const warnings = endingUsers(certificates, nowMs).map(([user, endMs]) => ({
    check: 'certificates',
    problem: `The last certificate of the user ${printable(user)} ${endMs < nowMs ? 'ended' : 'ends'} at ${new Date(endMs).toISOString()}.`,
    advice: 'Give its program a new one from `quoratectl cert issue`, or revoke it if it needs none.',
  }));
  if (pki.isOverlapping)
    warnings.push({
      check: 'certificates',
      problem: 'A rotation of the authorities is unfinished, so the former ones are still trusted.',
      advice: 'Give each program a new certificate, and run `quoratectl cert rotate-ca --finish`.',
    });
  return warnings;
}

function listedOnlyOf({ trusted }: TlsEndpoint): Trust['listedOnly'] {
  if (!trusted.some(isListedOnly)) return 'none';
  return trusted.every(isListedOnly) ? 'all' : 'some';
}
