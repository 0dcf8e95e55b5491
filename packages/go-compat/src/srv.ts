/** The DNS records behind `--discovery-srv`. */

/** Resolves the SRV records of a name; rejects if there are none. */
export type ResolveSrv = (
  name: string,
) => Promise<readonly { readonly name: string; readonly port: number }[]>;

/**
 * Looks up `_SERVICE[-ssl][-SUFFIX]._tcp.DOMAIN` for each scheme in turn. A failed query is reported in
 * `failures` rather than thrown, since a cluster usually has records for only one scheme.
 */
export async function lookUpSrvUrls(
  service: 'etcd-server' | 'etcd-client',
  { domain, serviceSuffix }: { readonly domain: string; readonly serviceSuffix: string },
  resolve: ResolveSrv,
  schemes: readonly ('https' | 'http')[] = ['https', 'http'],
): Promise<{ urls: string[]; failures: string[] }> {
  const urls: string[] = [];
  const failures: string[] = [];
  for (const scheme of schemes) {
    const label = `_${service}${scheme === 'https' ? '-ssl' : ''}${serviceSuffix && `-${serviceSuffix}`}`;
    try {
      for (const { name, port } of await resolve(`${label}._tcp.${domain}`)) {
        urls.push(`${scheme}://${name.replace(/\.$/, '')}:${port}`);
      }
    } catch (error) {
      failures.push(`error querying DNS SRV records for ${label} ${(error as Error).message}`);
    }
  }
  return { urls, failures };
}

/** Asks the system's name servers. Unlike Node's, it uses the search list, as Go's resolver does. */
export const resolveSrv: ResolveSrv = async (name) => {
  const dns = process.getBuiltinModule('node:dns/promises');
  const { readFile } = process.getBuiltinModule('node:fs/promises');
  const resolvConf = await readFile('/etc/resolv.conf', 'utf8').catch(() => '');
  const failures = new Map<string, unknown>();
  for (const candidate of searchedNames(name, resolvConf)) {
    try {
      return await dns.resolveSrv(candidate);
    } catch (error) {
      failures.set(candidate, error);
    }
  }
  throw failures.get(name);
};

/** The names to try for `name`, in order, by `search`, `domain` and `ndots` of resolv.conf(5). */
export function searchedNames(name: string, resolvConf: string): string[] {
  if (name.endsWith('.')) return [name];
  let domains: string[] = [];
  let ndots = 1;
  for (const line of resolvConf.split('\n')) {
    const [keyword, ...values] = line.trim().split(/\s+/);
    if (keyword === 'search' || keyword === 'domain') domains = values.filter((domain) => domain !== '.');
    else if (keyword === 'options') ndots = Number(/\bndots:(\d+)/.exec(line)?.[1] ?? ndots);
  }
  const searched = domains.map((domain) => `${name}.${domain}`);
  return name.split('.').length > ndots ? [name, ...searched] : [...searched, name];
}
