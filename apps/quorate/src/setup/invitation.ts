/**
 * Admits new members. It listens only while one of its tokens is open, and keeps them only in memory, so a
 * cluster has no lasting port or key through which it could be joined.
 */
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, ClientError } from '@quorate/client';
import { pinOf } from '@quorate/server/pki';
import { type Flags, hostOf, listenHostOf, type SetupFolder, urlOf } from './folder.ts';
import { admitLearner } from './membership.ts';
import { type Admission, formatToken, type JoinRequest, TRY_AGAIN } from './protocol.ts';

export interface InvitationOptions {
  readonly count: number;
  readonly port: number;
  readonly validityMs: number;
  /** The settings that new members inherit. */
  readonly flags: Flags;
  readonly print: (text: string) => void;
}

/** A token is open until the member that it admitted has started. */
interface Token {
  claim: string | null;
  memberId: bigint | null;
}

const MAX_REQUEST_BYTES = 4096;
const REQUEST_TIMEOUT_MS = 30_000;
const POLL_MS = 500;

class Refusal extends Error {}

/** Prints the join commands, and serves them. @returns whether all tokens were used in time */
export async function invite(folder: SetupFolder, options: InvitationOptions): Promise<boolean> {
  await using client = folder.connectAsRoot();
  // Without a running member, nobody could be admitted.
  await client.cluster.memberList();
  const secrets = Array.from({ length: options.count }, () => randomBytes(16).toString('base64url'));
  // Looking up a hash takes a time that says nothing about the secrets.
  const tokens = new Map<string, Token>(
    secrets.map((secret) => [hash('sha256', secret), { claim: null, memberId: null }]),
  );
  const { pki } = folder;
  const authority = pki.issuer('peer-ca').certificate;
  const cert = [pki.certificate('peer'), authority].join('');
  const tls = { key: pki.read('peer').key, cert, requestTimeout: REQUEST_TIMEOUT_MS };
  const server = createServer(tls, (request, response) => {
    admit(folder, client, tokens, options.flags, request).then(
      (admission) => response.end(JSON.stringify(admission)),
      (error: Error) => response.writeHead(error instanceof ClientError ? TRY_AGAIN : 403).end(error.message),
    );
  });
  const host = hostOf(folder.endpoint);
  await once(server.listen(options.port, listenHostOf(host)), 'listening');
  try {
    const address = urlOf(host, options.port).slice('https://'.length);
    const pin = pinOf(authority);
    const commands = secrets.map(
      (secret) => `    quorate join ${address} --token ${formatToken(pin, secret)}\n`,
    );
    const until = new Date(Date.now() + options.validityMs).toISOString();
    options.print(
      `To add a member, run a line of these on its machine. Each works once, until ${until}.\n\n${commands.join('')}\n`,
    );
    for (
      const endMs = performance.now() + options.validityMs;
      tokens.size > 0 && performance.now() < endMs;
    ) {
      await sleep(Math.min(POLL_MS, endMs - performance.now()));
      await closeUsed(client, tokens);
    }
    return tokens.size === 0;
  } finally {
    server.close().closeAllConnections();
  }
}

async function closeUsed(client: Client, tokens: Map<string, Token>): Promise<void> {
  if (tokens.values().every(({ memberId }) => memberId === null)) return;
  const list = await client.cluster.memberList({ serializable: true }).catch(() => null);
  for (const [key, { memberId }] of tokens)
    if (list?.members.some(({ id, name }) => id === memberId && name !== '')) tokens.delete(key);
}

async function admit(
  folder: SetupFolder,
  client: Client,
  tokens: ReadonlyMap<string, Token>,
  flags: Flags,
  request: IncomingMessage,
): Promise<Admission> {
  const { secret, claim, name, peerUrl } = await readRequest(request);
  const token = tokens.get(hash('sha256', secret));
  if (token === undefined || (token.claim ?? claim) !== claim)
    throw new Refusal(
      'the token has been used, or is not of this invitation; `quorate invite` makes a new one',
    );
  token.claim = claim;
  const before = (await client.cluster.memberList()).members;
  const taken = before.find(
    (member) => member.name === name || (member.name !== '' && member.peerUrls.includes(peerUrl)),
  );
  if (taken !== undefined)
    throw new Refusal(
      `the member ${taken.name} has that name or address. Choose another, or remove it if its disk is lost: quoratectl member remove ${taken.id.toString(16)}`,
    );
  const learner = await admitLearner(client, name, peerUrl);
  token.memberId = BigInt(`0x${learner.memberId}`);
  return { ...learner, authorities: folder.pki.authorities(), flags: { ...flags, ...learner.flags } };
}

async function readRequest(request: IncomingMessage): Promise<JoinRequest> {
  const isSmall = Number(request.headers['content-length']) <= MAX_REQUEST_BYTES;
  const body = (isSmall ? await json(request).catch(() => null) : null) as Partial<JoinRequest> | null;
  const fields = [body?.secret, body?.claim, body?.name, body?.peerUrl];
  if (fields.some((field) => typeof field !== 'string'))
    throw new Refusal('this port serves only `quorate join`');
  return body as JoinRequest;
}
