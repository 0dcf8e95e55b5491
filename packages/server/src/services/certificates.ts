/** The methods of our own service that issue, list and revoke certificates, and replace their authority. */
import { createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import { commonNameIn, Status, type UnaryCall } from '@quorate/grpc-server';
import {
  type Init,
  type MethodDescriptor,
  services,
  type Certificate as WireCertificate,
} from '@quorate/proto';
import type { Operation } from '../apply/operations.ts';
import { knownCertificates } from '../authority/access-rules.ts';
import { beginningOf, endOf, NotReadyError, statusOf } from '../authority/rotation.ts';
import type { OwnAuthority } from '../authority/start.ts';
import type { Certificate } from '../certificates/register.ts';
import { completion } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';
import { ROOT } from '../operation/access.ts';
import { DAY_MS } from '../tls/certificates.ts';
import { keyIdOf } from '../tls/der.ts';
import { confirmReadFor } from './confirm-read.ts';
import type { ResponseHeader } from './header.ts';
import { fail, proposeFor, type Route, unaryRoute } from './unary.ts';

const Quorate = services['quoratepb.Quorate'];

/** X.509 allows a common name no more characters. */
const MAX_USER_LENGTH = 64;
const MAX_VALIDITY_MS = 100 * 365 * DAY_MS;

class BadRequestError extends Error {}
/** Clients would suffer, so the caller has to insist. */
class NeedsForceError extends Error {}

type Propose = (operation: Operation) => Promise<void>;

/** @param own null unless `quorate init` or the chart made the cluster */
export function certificateHandlers(
  member: ServedMember,
  header: ResponseHeader,
  own: OwnAuthority | null,
): Route[] {
  const register = member.certificates;

  /** Every method decides on confirmed state. */
  function route<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    run: (request: Request, propose: Propose) => Init<Response> | Promise<Init<Response>>,
  ): Route {
    return unaryRoute(member, method, (request, call, encodedBytes) => {
      const propose: Propose = (operation) =>
        completion((done) => proposeFor(member, call, operation, encodedBytes, done));
      completion((done) => confirmReadFor(member, call, encodedBytes, done))
        .then(() => run(request, propose))
        .then((answer) => method.response.encode({ ...answer, header: header.encode(member.store.revision) }))
        .then(
          (bytes) => call.reply(bytes),
          (error: Error) => failWith(call, error),
        );
    });
  }

  function authority(): OwnAuthority {
    if (own !== null) return own;
    throw new NotReadyError('this cluster has no authority of its own, since `quorate init` did not make it');
  }

  function requireFeature(): void {
    if (!member.hasFeature('certificates'))
      throw new NotReadyError(
        'this needs feature level 2: upgrade all members, and lift --hold-feature-level',
      );
  }

  function describe(test: (certificate: Certificate) => boolean): Init<WireCertificate>[] {
    return knownCertificates(member)
      .filter(test)
      .sort((a, b) => a.user.localeCompare(b.user, 'en') || a.expiresMs - b.expiresMs)
      .map(({ isRevoked, ...rest }) => ({ ...rest, revoked: isRevoked }));
  }

  function targetOf(id: string, pem: string, user: string): Certificate | string {
    if ([id, pem, user].filter(Boolean).length !== 1)
      throw new BadRequestError('name exactly one of an id, a certificate and a user');
    if (user !== '') {
      if (authority().trust().isExternal && user === ROOT)
        throw new NotReadyError('pods make their own certificates for root: revoke by id or by file');
      if (!member.auth.users.has(user) && describe((each) => each.user === user).length === 0)
        throw new BadRequestError('there is no such user, and no certificate of that name');
      return user;
    }
    const given = pem === '' ? null : certificateIn(pem);
    const target = knownCertificates(member).find((each) => each.id === (given?.id ?? id)) ?? given;
    if (target === null) throw new BadRequestError('no listed certificate has that id');
    return target;
  }

  return [
    route(Quorate.CertificateIssue, async ({ user, publicKey, validityMs }, propose) => {
      if (user === '' || user.length > MAX_USER_LENGTH)
        throw new BadRequestError(`the name in a certificate has 1 to ${MAX_USER_LENGTH} characters`);
      if (validityMs < 1_000n || validityMs > MAX_VALIDITY_MS)
        throw new BadRequestError('a certificate is valid for at least a second, and at most 100 years');
      const { keeper, trust } = authority();
      // A certificate for a misspelt name opens nothing, and would hold up the end of a rotation.
      if (member.auth.isEnabled && !member.auth.users.has(user))
        throw new BadRequestError('there is no such user: check the name, or add the user first');
      const { pem, authorityPem, listed } = await keeper.issue(user, keyIn(publicKey), Number(validityMs));
      // During an upgrade nothing can be listed yet, and nothing has to be.
      if (member.hasFeature('certificates') || trust().listedOnly !== 'none') {
        await propose({
          kind: 'certificate-issue',
          certificate: listed,
          nowMs: Math.floor(member.env.wallMs()),
        });
        const known = register.certificates.get(listed.id);
        if (known?.user !== user || known.isRevoked || known.expiresMs !== listed.expiresMs)
          throw new BadRequestError('this key has been used for another certificate: make a new one');
      }
      return { id: listed.id, certificate: pem, authority: authorityPem };
    }),
    route(Quorate.CertificateList, () => {
      const certificates = describe(() => true);
      if (own === null) return { certificates };
      const { id, isOverlapping, isExposed, waitingMembers, waitingUsers } = statusOf(member, own);
      const { listedOnly, isExternal } = own.trust();
      return {
        certificates,
        authority: {
          id,
          overlapping: isOverlapping,
          exposed: isExposed && !isExternal,
          acceptsUnlisted: isExternal || listedOnly !== 'all',
          waitingMembers: waitingMembers.map((each) => each.id),
          waitingUsers,
        },
      };
    }),
    route(Quorate.CertificateRevoke, async ({ id, certificate, user }, propose) => {
      requireFeature();
      const target = targetOf(id, certificate, user);
      await propose({ kind: 'certificate-revoke', target });
      const isTarget = (each: Certificate): boolean =>
        typeof target === 'string' ? each.user === target : each.id === target.id;
      return { certificates: describe(isTarget).filter(({ revoked }) => revoked) };
    }),
    route(Quorate.AuthorityRotate, async ({ finish, force }, propose) => {
      if (authority().trust().isExternal)
        throw new NotReadyError(
          "this cluster's authorities are kept in a Secret: replace that with `helm upgrade --set authoritySecret`, in the three steps of docs/operations/kubernetes.md",
        );
      requireFeature();
      const rotation = finish ? endOf(member, authority()) : await beginningOf(member, authority());
      if (rotation === null) return {};
      const clients = finish && !force ? await authority().findFormerClients(rotation.authority) : '';
      if (clients !== '')
        throw new NeedsForceError(
          `these clients are connected with an old certificate, and would be cut off: ${clients}`,
        );
      await propose({ kind: 'rotation', rotation });
      if (register.rotation?.authority !== rotation.authority)
        throw new NotReadyError('another rotation came first: try again');
      return {};
    }),
  ];
}

function failWith(call: UnaryCall, error: Error): void {
  if (error instanceof BadRequestError) call.fail(Status.INVALID_ARGUMENT, error.message);
  else if (error instanceof NotReadyError) call.fail(Status.FAILED_PRECONDITION, error.message);
  else if (error instanceof NeedsForceError) call.fail(Status.ABORTED, error.message);
  else fail(call, error);
}

function keyIn(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch {
    throw new BadRequestError('the public key is not in PEM format');
  }
}

function certificateIn(pem: string): Certificate {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pem);
  } catch {
    throw new BadRequestError('the certificate is not in PEM format');
  }
  const { raw, ca, validToDate } = certificate;
  const user = commonNameIn(certificate.toLegacyObject());
  // Only a client's own certificate is compared, so this would seem to succeed and keep nobody out.
  if (ca) throw new BadRequestError("this is an authority's certificate, and not a client's");
  return { id: keyIdOf(raw), user, authority: '', expiresMs: validToDate.getTime() };
}
