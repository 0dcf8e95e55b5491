/**
 * `quorate readdress`: gives a stopped member another host or other ports. It may be run again at any point.
 */
import { ConfigError, nodeWorld, type ServerConfig, UsageError } from '@quorate/server';
import { DataFolderError, openDataFolder } from '@quorate/server/internal';
import { hostOf, type SetupFolder } from './folder.ts';
import type { Values } from './options.ts';
import { placeOf } from './place.ts';

export async function readdress(folder: SetupFolder, config: ServerConfig, given: Values): Promise<void> {
  if (Object.keys(given).length === 0)
    throw new UsageError('readdress needs at least one of --host, --client-port and --peer-port');
  if ((folder.unfinished?.kind ?? 'readdress') !== 'readdress')
    throw new ConfigError('this member has not finished its setup: start it at its present address first');
  const [client, peer] = [config.advertiseClientUrls[0]!, config.advertisedPeerUrls![0]!];
  const lock = lockData(config);
  try {
    const place = await placeOf({
      name: config.name,
      host: hostOf(client),
      'client-port': new URL(client).port || '443',
      'peer-port': new URL(peer).port || '443',
      ...given,
    });
    folder.markUnfinished({ kind: 'readdress' });
    await folder.pki.certifyHosts(place.name, [place.host]);
    folder.moveTo(place);
  } finally {
    lock.release();
  }
}

/** A running member would pick up the certificates at once, and could no longer be reached. */
function lockData({ dataDir, walDir }: ServerConfig): { release(): void } {
  const log = { log: (): void => {} };
  const options = { directory: dataDir, walDirectory: walDir, keepFormat: true };
  try {
    return openDataFolder(options, nodeWorld(log).disk, () => null, log);
  } catch (error) {
    if (!(error instanceof DataFolderError)) throw error;
    throw new ConfigError(error.code === 'locked' ? 'the member is running: stop it first' : error.message);
  }
}
