/** Finds what would let one mishap take both a member's data and its backup. */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Warning } from '@quorate/proto';
import type { ServerConfig } from '../../config/config.ts';

/** The name under which `quorate init` leaves the secret key. */
const KEY_FILE = 'backup.key';

const deviceOf = async (path: string): Promise<number | undefined> =>
  (await stat(path).catch(() => null))?.dev;

/** Callers share a look that is under way, so that a mount that hangs takes only one thread. */
export function backupRiskFinder(config: ServerConfig): () => Promise<Warning[]> {
  let looking: Promise<Warning[]> | null = null;
  return () =>
    (looking ??= Array.fromAsync(risksOf(config)).finally(() => {
      looking = null;
    }));
}

async function* risksOf({ backup, dataDir, setupDir }: ServerConfig): AsyncGenerator<Warning> {
  for (const folder of setupDir === null ? [dataDir] : [setupDir, dataDir]) {
    if ((await deviceOf(join(folder, KEY_FILE))) === undefined) continue;
    yield {
      check: 'backups',
      problem: `The backup's secret key is on this member, in ${join(folder, KEY_FILE)}.`,
      advice:
        'Move it off the machine: if that is lost, no backup can be restored, and its thief can read them all.',
    };
  }
  if (backup?.location.kind !== 'directory') return;
  const device = await deviceOf(backup.location.path);
  if (device === undefined || device !== (await deviceOf(dataDir))) return;
  yield {
    check: 'backups',
    problem: `The backup in ${backup.location.path} is on the same disk as the data.`,
    advice: 'Give --backup-to a bucket, or a folder that another machine serves.',
  };
}
