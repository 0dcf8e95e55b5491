/** @quorate/console: serves the files of the page, which calls the JSON gateway beside them. */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { extname } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { FILES } from './gen/files.ts';
import type { Site } from './site.ts';

export type { Site };

const TEXT = 'text/plain; charset=utf-8';
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};
/** An origin as a Content-Security-Policy can name it. Other characters could add to the policy. */
const PLAIN_ORIGIN = /^https?:\/\/[a-z\d.-]+(:\d+)?$/;

/**
 * Answers a request for a file of the page.
 * @param path what follows `/console` in the URL
 */
export function servePage(
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  site: Site,
): void {
  const send = (code: number, fields: OutgoingHttpHeaders, body: string | Buffer): void => {
    response.writeHead(code, {
      'Content-Type': TEXT,
      'Content-Length': Buffer.byteLength(body),
      'Cache-Control': 'no-store',
      'Content-Security-Policy': securityPolicy(site),
      'Cross-Origin-Opener-Policy': 'same-origin',
      'Referrer-Policy': 'no-referrer',
      'X-Content-Type-Options': 'nosniff',
      ...fields,
    });
    response.end(body);
  };
  const name = path.replace(/\?.*/s, '');
  const file = name === '/' ? 'index.html' : name.slice(1);
  const packed = FILES.get(file);
  if (request.method !== 'GET' && request.method !== 'HEAD')
    send(405, { Allow: 'GET, HEAD' }, 'Method Not Allowed\n');
  // The address is relative, like all in the page, because a proxy may serve it under a path.
  else if (name === '') send(307, { Location: 'console/' }, '');
  else if (file === 'site.json') send(200, { 'Content-Type': 'application/json' }, JSON.stringify(site));
  else if (packed === undefined) send(404, {}, '404 page not found\n');
  else {
    const gzipped = Buffer.from(packed, 'base64');
    const takesGzip = /\bgzip\b(?!;\s*q=0(\.0*)?\s*(,|$))/.test(request.headers['accept-encoding'] ?? '');
    const fields = {
      'Content-Type': TYPES[extname(file)] ?? TEXT,
      Vary: 'Accept-Encoding',
      ...(takesGzip && { 'Content-Encoding': 'gzip' }),
      // These files are named after their contents.
      ...(file.startsWith('assets/') && { 'Cache-Control': 'max-age=31536000, immutable' }),
    };
    send(200, fields, takesGzip ? gzipped : gunzipSync(gzipped));
  }
}

function securityPolicy({ members = [] }: Site): string {
  const others = members
    .flatMap(({ origins }) => origins)
    .filter((origin) => PLAIN_ORIGIN.test(origin))
    .flatMap((origin) => [origin, origin.replace('http', 'ws')]);
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    ["connect-src 'self'", ...others].join(' '),
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    // The browser itself then refuses to turn a text into markup.
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ');
}
