/** The flags that name files, for programs whose working folder may change while the server runs. */
import { resolve } from 'node:path';
import { parseLocation } from './backup-location.ts';
import type { Flag } from './flags.ts';
import type { FlagValue } from './settings.ts';
import type { EndpointUrl } from './urls.ts';

/** The keys of `--auth-token` are not among these, because they are read at once. */
const PATH_FLAG = /-(dir|file)$|^discovery-(cert|key|cacert)$/;

/** Resolves the paths in a flag's value against the current working folder. */
export function withAbsolutePaths(flag: Flag, value: FlagValue): FlagValue {
  if (flag.kind === 'urls') return (value as readonly EndpointUrl[]).map(withAbsoluteSocket);
  return typeof value === 'string' && isPath(flag, value) ? resolve(value) : value;
}

function isPath({ name }: Flag, text: string): boolean {
  if (name === 'backup-to') return parseLocation(text)?.kind === 'directory';
  return PATH_FLAG.test(name) && text !== '';
}

function withAbsoluteSocket(url: EndpointUrl): EndpointUrl {
  return url.socketPath === null ? url : { ...url, socketPath: resolve(url.socketPath) };
}
