/** Whether an `Accept-Encoding` ranks gzip above plain text. As in etcd, a tie goes to plain text. */
export function prefersGzip(acceptEncoding = ''): boolean {
  let gzip = 0;
  let plain = 0;
  for (const entry of acceptEncoding.split(',')) {
    const [, name, weight = '1'] = /^([\w*]+)\s*(?:;\s*q=([01](?:\.\d*)?))?$/.exec(entry.trim()) ?? [];
    if (name === 'gzip') gzip = Math.max(gzip, Number(weight));
    else if (name === 'identity' || name === '*') plain = Math.max(plain, Number(weight));
  }
  return gzip > plain;
}
