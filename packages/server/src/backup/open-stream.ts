/**
 * Finds the stream that this data folder writes to, and where it ends.
 *
 * Cluster and member ids repeat when a cluster is set up again with the same flags, so a stream's name has a
 * random part, kept in the data folder. Two histories must never share a stream.
 */
import type { Entry } from '@quorate/raft';
import { formatId } from '../cluster/ids.ts';
import type { Member } from '../member/member.ts';
import { parseStream, type Segment, STREAM_NAME } from './catalog.ts';
import { isSameEntry, readableEntries } from './fork.ts';
import { BackupFileError, type Point, readSegment } from './format.ts';
import { OlderLog } from './older-log.ts';
import { type BackupStorage, TEMPORARY_SUFFIX } from './storage.ts';

const NAME_FILE = 'stream';

export interface OpenStream {
  readonly name: string;
  /** Null if the stream is empty. */
  readonly end: Point | null;
  readonly older: OlderLog;
}

/** @param onDamaged told if the last segment cannot be read; the stream is continued all the same */
export async function openStream(
  member: Member,
  spool: BackupStorage,
  storage: BackupStorage,
  onDamaged: (segment: Segment, error: BackupFileError) => void,
): Promise<OpenStream> {
  const name = (await spool.get(NAME_FILE))?.toString() ?? '';
  // Forcing a new cluster may drop entries that the other members have backed up.
  if (!STREAM_NAME.test(name) || !name.startsWith(idsOf(member)) || member.config.forceNewCluster)
    return newStream(member, spool);
  const older = new OlderLog(spool, name);
  await older.load();
  const files = await storage.list(name, older.otherNames);
  if (files.length === 0)
    member.log('warn', 'the backup of this data folder is not in the storage; is it mounted?', {
      stream: name,
    });
  for (const { path } of files) if (path.endsWith(TEMPORARY_SUFFIX)) await storage.remove(path);
  const { segments, snapshots } = parseStream(name, files);
  const last = segments.at(-1);
  if (last === undefined) return { name, end: snapshots.at(-1) ?? null, older };
  try {
    const { entries } = await readSegment(storage, last);
    if (agreesWithLog(member, last, entries)) return { name, end: last, older };
  } catch (error) {
    if (!(error instanceof BackupFileError)) throw error;
    // Something must still show that this is not an older copy of the folder.
    const previous = segments.at(-2) ?? last;
    if (
      agreesWithLog(member, last, []) &&
      agreesWithLog(member, previous, await readableEntries(storage, previous))
    ) {
      onDamaged(last, error);
      return { name, end: last, older };
    }
  }
  member.log('warn', 'the data folder does not continue its backup; starting a new stream', { old: name });
  return newStream(member, spool);
}

/** Begins an empty stream, which later starts of this data folder continue. */
export async function newStream(member: Member, spool: BackupStorage): Promise<OpenStream> {
  const name = idsOf(member) + Buffer.from(member.env.randomBytes(4)).toString('hex');
  await spool.put(NAME_FILE, Buffer.from(name));
  return { name, end: null, older: new OlderLog(spool, name) };
}

function idsOf({ clusterId, memberId }: Member): string {
  return `${formatId(clusterId)}-${formatId(memberId)}-`;
}

/**
 * False when another history wrote the segment, as when the data folder is an older copy of itself.
 * @param entries those of the segment, or none if they are unknown
 */
export function agreesWithLog(member: Member, { index }: Segment, entries: readonly Entry[]): boolean {
  const [own] = member.logEntries(index, index + 1, 0);
  return own === undefined ? index <= member.committedIndex : isSameEntry(own, entries.at(-1) ?? own);
}
