/**
 * Keeps web pages from using a member through the browser of somebody who can reach it.
 *
 * A page of another origin is refused unless `--cors` allows it. A page that has rebound its own name to our
 * address has our origin, and is known only by its Host. So by default, what may be a browser is served only
 * under names that no web site can have. Other programs can connect as they like anyway, and may use any
 * name.
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

export interface AccessRules {
  /** The only Host values that are served, to anybody. `*` allows all, and an empty list is the default. */
  readonly hosts: readonly string[];
  /** The other origins whose pages are served. `*` allows all. */
  readonly origins: readonly string[];
  /** The URLs that this member advertises to clients. By default, browsers may use their names. */
  readonly ownUrls?: readonly string[];
  /** Whether an origin is that of another member's console. Such a page is served like our own. */
  readonly isMemberOrigin?: ((origin: string) => boolean) | undefined;
  /** `--client-cert-auth`: callers may expect their certificate to log them in. */
  readonly clientCertAuth?: boolean;
  /** Whether it does so at the JSON gateway too. With `--setup-dir`, every certificate has a user's name. */
  readonly gatewayCertAuth?: boolean;
}

export interface AccessRefusal {
  readonly status: 403 | 421;
  /** Tells the operator how to allow the request. */
  readonly text: string;
}

type Fields = readonly (readonly [name: string, value: string])[];

const CORS_METHODS = 'POST, GET, OPTIONS, PUT, DELETE';
const CORS_HEADERS = 'accept, content-type, authorization';
/** Stops a page from loading a response as a script or an image, which it may ask for without an Origin. */
const NO_EMBEDDING: Fields = [['Cross-Origin-Resource-Policy', 'same-origin']];
/**
 * Names without a dot, and the domains of loopback, private networks and Kubernetes: none can be registered.
 */
const PRIVATE_NAME = /^[^.]+$|\.(localhost|internal|home\.arpa|svc|cluster\.local)$/;

export class Access {
  readonly #hosts: ReadonlySet<string>;
  readonly #origins: ReadonlySet<string | null>;
  readonly #ownNames: ReadonlySet<string | undefined>;
  readonly #isMemberOrigin: (origin: string) => boolean;

  constructor({ hosts, origins, ownUrls = [], isMemberOrigin = () => false }: AccessRules) {
    this.#isMemberOrigin = isMemberOrigin;
    this.#hosts = new Set(hosts);
    this.#origins = new Set(origins.map((origin) => (origin === '*' ? origin : parseOrigin(origin))));
    this.#ownNames = new Set(ownUrls.map((url) => URL.parse(url)?.hostname));
  }

  /**
   * Why the request is not served, or null.
   * @param isProbe for the metrics and peer ports, which monitoring asks by address whatever the list says
   */
  refusal(request: IncomingMessage, isProbe = false): AccessRefusal | null {
    const name = hostName(request.headers.host ?? '');
    const isExempt = isProbe && (name === 'localhost' || isIP(name) !== 0);
    if (!isExempt && !this.#allowsHost(request, name)) return { status: 421, text: hostRefusal(name) };
    if (this.#origins.has('*') || this.trustsOrigin(request)) return null;
    return { status: 403, text: 'A web page of another origin is served only if --cors names its origin.\n' };
  }

  /** Over TLS any host is allowed: a browser has already checked the name against our certificate. */
  #allowsHost(request: IncomingMessage, name: string): boolean {
    if (this.#hosts.has('*') || 'encrypted' in request.socket) return true;
    if (this.#hosts.size > 0) return this.#hosts.has(name);
    if (!mayBeBrowser(request)) return true;
    const plain = name.toLowerCase();
    return isIP(plain) !== 0 || PRIVATE_NAME.test(plain) || this.#ownNames.has(plain);
  }

  /** The headers that tell a browser which pages may use the response. */
  responseHeaders(request: IncomingMessage): Fields {
    const { origin } = request.headers;
    const allowed = this.#origins.has('*') ? '*' : origin;
    if (allowed === undefined || !(this.#origins.has(allowed) || this.#isMemberOrigin(allowed)))
      return mayBeBrowser(request) ? NO_EMBEDDING : [];
    return [
      ['Access-Control-Allow-Methods', CORS_METHODS],
      ['Access-Control-Allow-Origin', allowed],
      ['Access-Control-Allow-Headers', CORS_HEADERS],
    ];
  }

  /**
   * Whether a page that only `*` lets in could have sent this request without a preflight, and so with the
   * visitor's certificate or password (CVE-2018-1098).
   */
  isForgeable(request: IncomingMessage): boolean {
    return !isJson(request.headers['content-type']) && !this.trustsOrigin(request);
  }

  /**
   * Whether the request comes from no page, from one of our own, or from an origin that is listed by name.
   */
  trustsOrigin({ method, headers }: IncomingMessage): boolean {
    const { origin, host = '', 'sec-fetch-site': site } = headers;
    // Only a browser sets this, and it knows our origin even behind a proxy that changes the Host.
    if (site === 'same-origin') return true;
    if (origin === undefined) {
      const isLink = method === 'GET' && headers['sec-fetch-dest'] === 'document';
      return site === undefined || site === 'none' || isLink;
    }
    if ((origin !== '*' && this.#origins.has(origin)) || this.#isMemberOrigin(origin)) return true;
    return host !== '' && (origin === `http://${host}` || origin === `https://${host}`);
  }
}

/** An origin as a browser writes it: in lower case, and without a default port. Null if `text` is none. */
export function parseOrigin(text: string): string | null {
  const url = URL.parse(text);
  if (url === null || url.host === '' || url.pathname.length > 1) return null;
  return `${url.protocol}//${url.host}`;
}

/**
 * A page's GET to its own origin has no Origin, and on plain HTTP no `Sec-Fetch-*` either. Some browsers let
 * a page replace the User-Agent and the languages, but not leave them out. Node's `fetch` sends languages
 * too, with a lone `Sec-Fetch-Mode` that no page can set.
 */
function mayBeBrowser({ method, headers }: IncomingMessage): boolean {
  if (headers.origin !== undefined || headers['sec-fetch-site'] !== undefined) return true;
  if (headers['user-agent']?.startsWith('Mozilla/')) return true;
  const isRead = method === 'GET' || method === 'HEAD';
  return isRead && headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined;
}

/** Strips the port and any IPv6 brackets. */
export function hostName(host: string): string {
  const match = /^(?:\[([^[\]]*)\]|([^:[\]]*))(?::[^:[\]]*)?$/.exec(host);
  return match === null ? host : (match[1] ?? match[2] ?? '');
}

function hostRefusal(name: string): string {
  return `
The host name of this request is not one that this server answers to.

Use TLS, or add the name to the server's list: --host-whitelist ${JSON.stringify(name.slice(0, 255))}

The list protects from "DNS rebinding" (CVE-2018-5702).
`;
}

function isJson(contentType: string | undefined): boolean {
  return contentType !== undefined && /^application\/json\s*(;|$)/i.test(contentType);
}
