/** Carries the configuration in a backup over to a new member, in a new folder and at a new address. */
import { writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { SAVED_FILES, type SavedSetup } from '@quorate/offline';
import { type Flags, hostOf, listenHostOf, type Place, type SetupFolder } from './folder.ts';

/** These describe the lost member, or acted once. */
const OF_THE_OLD_MEMBER =
  /^(name|(data|wal|setup)-dir|listen-(client|peer)-urls|advertise-client-urls|initial-(advertise|cluster).*|discovery-.*|force-new-cluster|hold-feature-level)$/;
/** `SetupFolder.configure` writes these. */
const OF_THE_SETUP =
  /^((peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth)|peer-skip-client-san-verification)$/;

/** Writes the files that the settings name. @returns the settings to add to those of any new member */
export function carrySettings(
  { settings, files }: SavedSetup,
  folder: SetupFolder,
  place: Place,
  say: (line: string) => void,
): Flags {
  const oldFolder = `${settings['setup-dir']}/`;
  const oldHost = hostOf(String(settings['advertise-client-urls']).split(',')[0]!);
  const inUrl = (host: string): string => `//${isIP(host) === 6 ? `[${host}]` : host}:`;
  const flags: Record<string, Flags[string]> = {};
  for (const [name, value] of Object.entries(settings)) {
    if (OF_THE_OLD_MEMBER.test(name)) continue;
    if (OF_THE_SETUP.test(name)) {
      if (typeof value === 'string' && !value.startsWith(`${oldFolder}pki/`))
        say(
          `Warning: ${name} was ${value}, which is not in the backup. Put it back, and name it in ${folder.configFile}.`,
        );
    } else if (typeof value !== 'string') flags[name] = value;
    else if (name.startsWith('listen-'))
      flags[name] = value.replaceAll(inUrl(oldHost), inUrl(listenHostOf(place.host)));
    else flags[name] = value.replaceAll(oldFolder, () => `${folder.path}/`);
  }
  for (const name of SAVED_FILES) {
    const content = files[name];
    if (content === undefined) continue;
    flags[name] = join(folder.path, name.replace('-crl-file', '.crl'));
    writeFileSync(flags[name], content, { encoding: 'base64', mode: 0o600, flush: true });
  }
  return flags;
}
