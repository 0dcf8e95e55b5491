/** Turns the credentials of a call into a verdict: a token if there is one, else the client certificate. */

import type { CallContext } from '@quorate/grpc-server';
import { metadataKeys, services } from '@quorate/proto';
import { AllLeasesCheck } from '../../auth/all-leases-check.ts';
import { type AuthorizationState, authorize, type Denial, readsEverything } from '../../auth/authorize.ts';
import { REGISTRY_CALLER, REGISTRY_CREDENTIALS } from '../../auth/registry-caller.ts';
import type { ServedMember } from '../../member/views.ts';
import { type Access, type Caller, NO_PASSWORD_ID } from '../../operation/access.ts';
import type { Identity, TokenProvider } from './tokens.ts';
import { BASIC } from './v2-tokens.ts';

const BEARER = 'Bearer ';
const GATEWAY_HEADER = 'grpcgateway-accept';
const { Status, Alarm } = services['etcdserverpb.Maintenance'];

export class Authenticator {
  readonly member: ServedMember;
  readonly #state: AuthorizationState;
  readonly #allLeases: AllLeasesCheck;
  readonly #tokens: Pick<TokenProvider, 'lookUp' | 'verify'>;
  readonly #trustsCertificates: boolean;

  /** @param trustsCertificates --client-cert-auth: a certificate's common name is a user name (sem-158) */
  constructor(
    member: ServedMember,
    tokens: Pick<TokenProvider, 'lookUp' | 'verify'>,
    trustsCertificates: boolean,
  ) {
    this.member = member;
    this.#allLeases = new AllLeasesCheck(member);
    this.#state = { auth: member.auth, store: member.store, allLeases: this.#allLeases };
    this.#tokens = tokens;
    this.#trustsCertificates = trustsCertificates;
  }

  /**
   * Checks a request as it arrives. Tokens are ignored while nothing is restricted.
   * @param access null: no credentials are needed, but a token that is sent must be valid
   * @returns the caller, null for an anonymous one, or why the request is denied
   */
  admit(call: CallContext, access: Access | null): Caller | null | Denial {
    const { auth } = this.#state;
    if (auth.isEnabled && call.metadata === REGISTRY_CREDENTIALS)
      return (access && this.authorize(REGISTRY_CALLER, access)) ?? REGISTRY_CALLER;
    const token = auth.isEnabled ? tokenOf(call) : this.#v2TokenOf(call);
    const caller = token === undefined ? this.#certificateHolder(call) : this.#tokens.lookUp(token);
    if (caller === null && token !== undefined) return 'INVALID_AUTH_TOKEN';
    if (access === null) return caller;
    if (caller?.revision !== undefined && caller.revision < auth.revision && touchesKeys(access))
      return 'AUTH_OLD_REVISION';
    // Health checks often have a certificate whose name is no user, and etcd answers these two for them.
    const isHealthCheck = auth.isEnabled && (call.path === Status.path || call.path === Alarm.path);
    return (
      (isHealthCheck ? authorize(this.#state, caller, access) : this.authorize(caller, access)) ?? caller
    );
  }

  /** Whose valid credentials the call has, whatever they allow. */
  identify(call: CallContext): Caller | null {
    const verdict = this.member.ended ? null : this.admit(call, null);
    return typeof verdict === 'string' ? null : verdict;
  }

  /** Checks a caller that was admitted before against the permissions as they are now. */
  authorize(caller: Caller | null, access: Access): Denial | null {
    const { auth } = this.#state;
    if (!auth.isEnabled) return auth.v2.isOn ? auth.v2.authorize(caller, access) : null;
    // A certificate outlives its user. The applier cannot have this rule, since it must replay old logs.
    const isNoUser = caller !== null && caller.user !== REGISTRY_CALLER.user && !auth.users.has(caller.user);
    return authorize(this.#state, caller, access) ?? (isNoUser ? 'PERMISSION_DENIED' : null);
  }

  /**
   * @returns the pending check of the signature of the call's token; undefined when there is nothing to do
   */
  verifyToken(call: CallContext): Promise<void> | undefined {
    const token = tokenOf(call);
    return token === undefined || this.#tokens.lookUp(token) !== null
      ? undefined
      : this.#tokens.verify?.(token, call);
  }

  /** Does the long part of the check for listing all leases. `done` has to ask for the verdict at once. */
  scanAllLeases(call: CallContext, done: () => void): void {
    const { auth } = this.#state;
    const caller = this.member.ended || call.cancelled ? null : this.admit(call, null);
    if (caller === null || typeof caller === 'string' || readsEverything(auth.grantsOf(caller.user))) {
      done();
      return;
    }
    const { readable } = auth.grantsOf(caller.user);
    this.#allLeases.prepare(readable, () => {
      if (auth.grantsOf(caller.user).readable === readable) done();
      else this.scanAllLeases(call, done);
    });
  }

  /** Counts as a use of the call's token, which extends the life of a simple one (sem-153). */
  touchToken(call: CallContext): void {
    const token = tokenOf(call);
    if (token !== undefined) this.#tokens.lookUp(token);
  }

  #v2TokenOf(call: CallContext): string | undefined {
    const token = this.#state.auth.v2.isOn ? tokenOf(call) : undefined;
    return token !== undefined && BASIC.test(token) ? token : undefined;
  }

  #certificateHolder({ peerCommonName: user, metadata }: CallContext): Identity | null {
    if (!this.#trustsCertificates || user === '') return null;
    // The certificate of a gateway says nothing about those whose requests it passes on.
    return metadata.get(GATEWAY_HEADER) === undefined ? { user, passwordId: NO_PASSWORD_ID } : null;
  }
}

/** sem-159. */
export function tokenOf({ metadata }: CallContext): string | undefined {
  const value = metadata.get(metadataKeys.token) ?? metadata.get(metadataKeys.authorization);
  if (typeof value !== 'string') return undefined;
  return value.startsWith(BEARER) ? value.slice(BEARER.length) : value;
}

/** Only these need a fresh JWT, so that one token lasts for a script that adds several users (sem-156). */
function touchesKeys(access: Access): boolean {
  return access.some(({ kind }) => kind === 'read' || kind === 'write');
}
