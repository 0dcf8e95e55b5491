import { buildVersion } from '@quorate/ctl/program';

/** The release of this program, followed by `+COMMIT` if it was built in a git checkout. */
export function quorateVersion(): string {
  return buildVersion(import.meta.url);
}
