/** cert issue, cert list and cert revoke. */
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Certificate, CertificateAuthority, RevocationTarget } from '@quorate/client/core';
import { parseCertificates } from '@quorate/go-compat/tls';
import type { UserCertificate } from '@quorate/offline';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { displayName } from '../output/display.ts';
import type { Table } from '../output/table.ts';
import { setupDirectoryOf } from '../program/setup-directory.ts';
import { onQuorate, printTable } from './bounds.ts';
import { offline } from './offline.ts';

export const MISSING = 'register of certificates';
const FILES = { key: 'client.key', cert: 'client.crt', ca: 'ca.crt' } as const;

/** For so long, a repeated `cert issue` finds its own files. */
const REPEAT_MS = 60 * 60_000;

export const issue: Run = async (context, { args, flags }) => {
  const [user = ''] = args;
  if (args.length !== 1 || !/^[\p{L}\p{N}_][\p{L}\p{N}_.@:+-]{0,63}$/u.test(user))
    throw badArgs('cert issue takes the name of a user, of up to 64 letters, digits and ._@:+-');
  const validityMs = flags.durationMs('valid-for');
  if (validityMs < 1000) throw badArgs('--valid-for must be at least 1s');
  const out = flags.string('out') || user;
  const pathOf = (part: keyof typeof FILES): string => join(out, FILES[part]);
  const parts = Object.keys(FILES) as (keyof typeof FILES)[];
  // A key that is in use must not be replaced.
  const taken = parts.map(pathOf).find((path) => existsSync(path));
  if (taken === undefined) {
    const issued = await certificateFor(context, user, validityMs);
    mkdirSync(out, { recursive: true, mode: 0o700 });
    for (const part of parts) writeFileSync(pathOf(part), issued[part], { flag: 'wx', mode: 0o600 });
  } else if (
    parts.map(pathOf).every(existsSync) &&
    (await wasJustIssued(context, pathOf('cert'), user, validityMs))
  )
    context.io.stderr(
      `${out} holds the certificate that an earlier run has just issued. For another, name another folder.\n`,
    );
  else throw new CommandError(ExitCode.ERROR, `${taken} exists: name another folder with --out`);
  context.io.stdout(`--cacert ${pathOf('ca')} --cert ${pathOf('cert')} --key ${pathOf('key')}\n`);
};

const isCopyOfSecret = (folder: string): boolean =>
  existsSync(join(folder, 'pki', 'client-ca.key')) && !existsSync(join(folder, 'endpoint'));

/** Whether the file is what this same command wrote a moment ago, and still counts. */
async function wasJustIssued(
  context: Context,
  file: string,
  user: string,
  validityMs: number,
): Promise<boolean> {
  if (isCopyOfSecret(setupDirectoryOf(context.io.env) ?? '')) return false;
  const endMs = new X509Certificate(certificateIn(file)).validToDate.getTime();
  if (Math.abs(Date.now() + validityMs - endMs) > Math.min(REPEAT_MS, validityMs / 2)) return false;
  const { certificates, authority } = await onQuorate(context, MISSING, (client) =>
    client.certificates.list(),
  );
  const alike = certificates.filter((each) => each.user === user && each.expiresAt.getTime() === endMs);
  return alike.length > 0 && alike.every((each) => !each.isRevoked && each.authority === authority?.id);
}

/** In a copy of the chart's Secret, the folder's own key signs. */
async function certificateFor(context: Context, user: string, validityMs: number): Promise<UserCertificate> {
  const folder = setupDirectoryOf(context.io.env) ?? '';
  if (isCopyOfSecret(folder)) return offline((tools) => tools.issueUserCertificate(folder, user, validityMs));
  const { publicKey, privateKey: key } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const issued = await onQuorate(context, MISSING, (client) =>
    client.certificates.issue(user, publicKey, validityMs),
  );
  return { ...issued, key };
}

export const list: Run = async (context, { args }) => {
  if (args.length > 0) throw badArgs('cert list takes no arguments');
  const { certificates, authority } = await onQuorate(context, MISSING, (client) =>
    client.certificates.list(),
  );
  print(context, certificates, authority);
  if (authority === null) return;
  const note = (text: string): void => context.io.stderr(`${text}\n`);
  if (authority.isExposed)
    note("Warning: a removed member's folder holds the authorities' keys. Run `quoratectl cert rotate-ca`.");
  if (authority.isOverlapping) note(nextStepOf(authority));
  if (authority.acceptsUnlisted)
    note(
      'Certificates that were made without the cluster, or by an earlier release, work although they are not listed.',
    );
};

/** What is left to do while two authorities overlap. */
export function nextStepOf({ waitingUsers }: CertificateAuthority): string {
  const issue =
    waitingUsers.length === 0 ? '' : `Issue new ones for: ${waitingUsers.map(displayName).join(', ')}\n`;
  return `Certificates of the former authority still work.\n${issue}Once all programs use their new certificates, run \`quoratectl cert rotate-ca --finish\`.`;
}

export const revoke: Run = async (context, { args, flags }) => {
  const [id, file] = [flags.string('id').trim().toLowerCase(), flags.string('file')];
  if (args.length + [id, file].filter(Boolean).length !== 1)
    throw badArgs('cert revoke takes one of a user, --id and --file');
  const target: RevocationTarget = id
    ? { id }
    : file
      ? { certificate: certificateIn(file) }
      : { user: args[0]! };
  const revoked = await onQuorate(context, MISSING, ({ certificates }) => certificates.revoke(target));
  print(context, revoked, null);
  if ('user' in target)
    context.io.stderr(`No certificate that ${displayName(target.user)} has had so far works any longer.\n`);
};

/** The file may hold the private key too, which must not leave the machine. */
function certificateIn(file: string): string {
  if (statSync(file).isDirectory())
    throw badArgs(`${file} is a folder: name the certificate, such as ${join(file, FILES.cert)}`);
  const bytes = readFileSync(file);
  try {
    return String(parseCertificates(bytes)[0]);
  } catch (error) {
    throw badArgs(`${file}: ${(error as Error).message}`);
  }
}

function print(
  context: Context,
  certificates: readonly Certificate[],
  authority: CertificateAuthority | null,
): void {
  const stateOf = (certificate: Certificate): string => {
    if (certificate.isRevoked) return 'revoked';
    if (certificate.expiresAt.getTime() < Date.now()) return 'expired';
    return certificate.authority === authority?.id ? 'valid' : 'former authority';
  };
  const rows = certificates.map((each) => ({
    id: each.id,
    user: each.user,
    state: stateOf(each),
    expires: each.expiresAt.toISOString().replace('.000', ''),
    member: each.memberId?.toString(16) ?? '',
    issued: each.issuedAt?.toISOString().replace(/\.\d+/, '') ?? '',
    issuedBy: each.issuedBy,
  }));
  const table: Table = {
    header: ['id', 'user', 'state', 'expires', 'held by member', 'issued', 'issued by'],
    textColumns: 7,
    rows: rows.map((row) =>
      Object.values({ ...row, user: displayName(row.user), issuedBy: displayName(row.issuedBy) }),
    ),
  };
  const waitingMembers = authority?.waitingMembers.map((id) => id.toString(16)) ?? [];
  printTable(context, table, {
    certificates: rows,
    ...(authority && { authority: { ...authority, waitingMembers } }),
  });
}
