/**
 * The folder that `init` and `join` make:
 *
 *     quorate.yaml   the configuration, which is written last
 *     pki/           the authorities and this member's certificates
 *     endpoint       this member's client URL, for ctl
 *     tokens         the hashes of the tokens that this member has joined with, none if it is the first
 *     unfinished     what is left to do once the member runs
 *     data/          the data folder
 */
import { hash, randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { type Client, connect } from '@quorate/client';
import { Pki, replaceFile, syncFolder } from '@quorate/server/pki';

export interface Place {
  readonly name: string;
  /** The name or address under which the others and the clients reach this member. */
  readonly host: string;
  readonly clientPort: number;
  readonly peerPort: number;
}

/**
 * The founder turns authentication on and invites others. A member that has joined promotes itself. One that
 * has a new address tells the others.
 */
export type Unfinished =
  | { readonly kind: 'init'; readonly invitePort: number; readonly invitations: number }
  | { readonly kind: 'join'; readonly memberId: string; readonly endpoints: readonly string[] }
  | { readonly kind: 'readdress' };

/** Settings of the configuration file, by the names of their flags. */
export type Flags = Readonly<Record<string, string | number | boolean>>;

export const urlOf = (host: string, port: number): string =>
  `https://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
export const hostOf = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');
/** A name may stand for any of the machine's addresses. Every port demands a certificate or a token. */
export const listenHostOf = (host: string): string => (isIP(host) === 0 ? '0.0.0.0' : host);

/** A folder may exist and be empty, as a mount point is, or one that somebody has cleared. */
export const holdsData = (dataDirectory: string): boolean =>
  ['store', 'wal'].some((name) => existsSync(join(dataDirectory, name)));

export class SetupFolder {
  readonly path: string;
  readonly configFile: string;
  readonly dataDirectory: string;
  readonly pki: Pki;

  constructor(path: string) {
    this.path = resolve(path);
    this.configFile = join(this.path, 'quorate.yaml');
    this.dataDirectory = join(this.path, 'data');
    this.pki = new Pki(this.path, { wallMs: Date.now, randomBytes });
  }

  get endpoint(): string {
    return readFileSync(join(this.path, 'endpoint'), 'utf8').trim();
  }

  get unfinished(): Unfinished | null {
    const file = join(this.path, 'unfinished');
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : null;
  }

  markUnfinished(unfinished: Unfinished): void {
    replaceFile(join(this.path, 'unfinished'), JSON.stringify(unfinished));
  }

  markFinished(): void {
    rmSync(join(this.path, 'unfinished'));
  }

  /** @param secret that of a token, or null for the first member, which has none */
  rememberToken(secret: string | null): void {
    const line = secret === null ? '' : `${hash('sha256', secret)}\n`;
    appendFileSync(join(this.path, 'tokens'), line, { mode: 0o600, flush: true });
  }

  /** Release 0.2 kept no record, so its member may have joined with any token. */
  mayHaveJoinedWith(secret: string): boolean {
    const file = join(this.path, 'tokens');
    return !existsSync(file) || readFileSync(file, 'utf8').includes(hash('sha256', secret));
  }

  connectAsRoot(endpoints: readonly string[] = [this.endpoint]): Client {
    const [cert, key] = (['crt', 'key'] as const).map((kind) =>
      readFileSync(this.pki.pathOf('root', kind)),
    ) as [Buffer, Buffer];
    return connect({ endpoints, tls: { cert, key, ca: readFileSync(this.pki.pathOf('client-ca', 'crt')) } });
  }

  /** Makes the folder one that a member starts from. The certificates must be there. */
  configure(place: Place, flags: Flags): void {
    this.#write(place, this.#configText(place, flags));
  }

  /** Replaces the URLs in the configuration, and keeps all else that the operator has written there. */
  moveTo(place: Place): void {
    let text = readFileSync(this.configFile, 'utf8');
    for (const [key, url] of Object.entries(urlFlagsOf(place))) {
      const setting = new RegExp(`^${key}:.*(\\r?\\n[ \\t]+[^#\\s].*)*`, 'gm');
      const line = `${key}: ${JSON.stringify(url)}`;
      text = setting.test(text) ? text.replace(setting, line) : `${text}\n${line}\n`;
    }
    this.#write(place, text);
  }

  #write(place: Place, configText: string): void {
    replaceFile(join(this.path, 'endpoint'), `${urlOf(place.host, place.clientPort)}\n`);
    // After a power cut, the configuration must not be there without the keys.
    for (const folder of [join(this.path, 'pki'), this.path]) syncFolder(folder);
    replaceFile(this.configFile, configText);
    syncFolder(this.path);
  }

  #configText(place: Place, flags: Flags): string {
    // Every JSON value is a YAML value.
    const lines = (settings: Flags, indent = ''): string =>
      Object.entries(settings)
        .map(([key, value]) => `${indent}${key}: ${JSON.stringify(value)}\n`)
        .join('');
    const tls = (own: 'server' | 'peer', authority: 'client-ca' | 'peer-ca'): string =>
      lines(
        {
          'cert-file': this.pki.pathOf(own, 'crt'),
          'key-file': this.pki.pathOf(own, 'key'),
          'trusted-ca-file': this.pki.pathOf(authority, 'crt'),
          'client-cert-auth': true,
        },
        '  ',
      );
    const general = lines({
      name: place.name,
      'data-dir': this.dataDirectory,
      'setup-dir': this.path,
      ...urlFlagsOf(place),
      ...flags,
    });
    return `# Any flag of \`quorate --help\` can be added here. Changes apply at the next start.
${general}client-transport-security:
${tls('server', 'client-ca')}peer-transport-security:
${tls('peer', 'peer-ca')}  # Only members have certificates of this authority, so it does not matter from which address they call.
  skip-client-san-verification: true
`;
  }
}

function urlFlagsOf({ host, clientPort, peerPort }: Place): Flags {
  return {
    'listen-client-urls': urlOf(listenHostOf(host), clientPort),
    'advertise-client-urls': urlOf(host, clientPort),
    'listen-peer-urls': urlOf(listenHostOf(host), peerPort),
    'initial-advertise-peer-urls': urlOf(host, peerPort),
  };
}
