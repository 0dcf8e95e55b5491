/** Asks an invitation for admission. Nothing is sent before the other side has shown that it is a member. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type TLSSocket } from 'node:tls';
import { ConfigError } from '@quorate/server';
import { pinOf, replaceFile } from '@quorate/server/pki';
import { hostOf, type Place, type SetupFolder, urlOf } from './folder.ts';
import { type Admission, type JoinRequest, TRY_AGAIN } from './protocol.ts';

export interface JoinOptions {
  /** `HOST:PORT` of the invitation. */
  readonly address: string;
  readonly pin: string;
  readonly secret: string;
  readonly warn: (text: string) => void;
}

/** A cluster takes one learner at a time, so a join may have to wait for another's snapshot. */
const PATIENCE_MS = 10 * 60_000;
const ANSWER_TIMEOUT_MS = 30_000;
const RETRY_MS = 1_000;

export async function joinCluster(folder: SetupFolder, place: Place, options: JoinOptions): Promise<void> {
  const claimFile = join(folder.path, 'claim');
  if (!existsSync(claimFile)) replaceFile(claimFile, randomBytes(16).toString('hex'));
  const claim = readFileSync(claimFile, 'utf8');
  const peerUrl = urlOf(place.host, place.peerPort);
  const { authorities, flags, memberId, endpoints } = await askUntilAdmitted(options, {
    secret: options.secret,
    claim,
    name: place.name,
    peerUrl,
  });
  await folder.pki.create(place.name, [place.host], authorities);
  folder.pki.rememberPins([options.pin]);
  folder.rememberToken(options.secret);
  folder.markUnfinished({ kind: 'join', memberId, endpoints });
  folder.configure(place, flags);
  rmSync(claimFile);
}

async function askUntilAdmitted(options: JoinOptions, body: JoinRequest): Promise<Admission> {
  const endMs = performance.now() + PATIENCE_MS;
  for (let last = ''; ; await sleep(RETRY_MS)) {
    const { status, answer } = await ask(options, body);
    if (status === 200) return JSON.parse(answer);
    if (status !== TRY_AGAIN || performance.now() > endMs) throw new ConfigError(`cannot join: ${answer}`);
    if (answer !== last) options.warn(`waiting to join: ${answer}\n`);
    last = answer;
  }
}

async function ask(
  { address, pin }: JoinOptions,
  body: JoinRequest,
): Promise<{ status: number; answer: string }> {
  const url = `https://${address}`;
  // The pin takes the place of the usual check, since this machine trusts no authority yet.
  const socket = connect({
    host: hostOf(url),
    port: Number(new URL(url).port || 443),
    rejectUnauthorized: false,
    ALPNProtocols: ['h2', 'http/1.1'],
  });
  socket.setTimeout(ANSWER_TIMEOUT_MS, () => socket.destroy(new Error('no answer in time')));
  try {
    await once(socket, 'secureConnect').catch(({ message }: Error) => {
      throw new ConfigError(
        `cannot reach the invitation at ${address} (${message}). If it has ended, run \`quorate invite\` on a member`,
      );
    });
    // A member's own ports speak HTTP/2, and an invitation does not.
    if (socket.alpnProtocol === 'h2')
      throw new ConfigError(
        `${address} is a client port or a peer port. An invitation has a port of its own, by default 2382: use the address that \`quorate init\` or \`quorate invite\` printed`,
      );
    if (!isPinned(socket, pin))
      throw new ConfigError(`${address} is not a member of the cluster that the token is for`);
    const [response] = await once(
      request({ method: 'POST', createConnection: () => socket }).end(JSON.stringify(body)),
      'response',
    );
    return { status: response.statusCode, answer: await text(response) };
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    return { status: TRY_AGAIN, answer: (error as Error).message };
  } finally {
    socket.destroy();
  }
}

function isPinned(socket: TLSSocket, pin: string): boolean {
  const certificate = socket.getPeerX509Certificate();
  const authority = certificate?.issuerCertificate;
  return authority !== undefined && pinOf(authority) === pin && certificate!.verify(authority.publicKey);
}
