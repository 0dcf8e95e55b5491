/** The connection to a command's second cluster, whose flags share a prefix such as `dest`. */
import type { ConnectOptions } from '@quorate/client/core';
import type { FlagValues } from '../args/flags.ts';
import { readCredentials } from '../connection/credentials.ts';
import { readTlsFiles, withCertFile } from '../connection/tls-files.ts';
import type { Io } from '../io/io.ts';

export async function otherClusterOptions(
  io: Io,
  endpoints: ConnectOptions['endpoints'],
  flags: FlagValues,
  prefix: string,
  prompt: string,
): Promise<ConnectOptions> {
  const flag = (name: string): string => flags.string(`${prefix}-${name}`);
  const { cert, key, ca } = readTlsFiles({ cert: flag('cert'), key: flag('key'), cacert: flag('cacert') });
  const secure = cert !== undefined || ca !== undefined || !flags.bool(`${prefix}-insecure-transport`);
  const auth = await readCredentials(io, flag('user'), flag('password'), prompt);
  return withCertFile(io, {
    endpoints,
    ...(secure && { tls: { ...(cert && { cert }), ...(key && { key }), ...(ca && { ca }) } }),
    ...(auth && { auth }),
  });
}
