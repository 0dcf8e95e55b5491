/** The forms in which an endpoint may be written. */

export interface Address {
  readonly kind: 'tcp' | 'unix';
  /** `host:port`, or the path of a socket. */
  readonly place: string;
  readonly secure: boolean;
}

/** @throws TypeError when the text is not an endpoint */
export function parseAddress(endpoint: string, tlsByDefault: boolean): Address {
  const match = /^(?:(https?|unixs?):)?(?:\/\/)?(.+)$/i.exec(endpoint);
  const scheme = match?.[1]?.toLowerCase();
  const rest = match?.[2] ?? '';
  if (scheme === 'unix' || scheme === 'unixs')
    return { kind: 'unix', place: rest, secure: scheme === 'unixs' };
  // As in Go, a path is ignored, and a port alone means this host.
  const place = rest.replace(/\/.*/, '').replace(/^(?=:\d+$)/, 'localhost');
  if (place === '') throw new TypeError(`not an endpoint: ${JSON.stringify(endpoint)}`);
  return { kind: 'tcp', place, secure: scheme === undefined ? tlsByDefault : scheme === 'https' };
}
