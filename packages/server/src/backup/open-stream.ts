/**
 * Finds the stream that this data folder writes to, and where it ends.
 *
 * Cluster and member ids repeat when a cluster is set up again with the same flags, so a stream's name has a
 * random part, kept in the data folder. Two histories must never share a stream.
 */
import { formatId } from '../cluster/ids.ts';
import type { Member } from '../member/member.ts';
import { parseStream, type Segment, STREAM_NAME } from './catalog.ts';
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
  const ids = `${formatId(member.clusterId)}-${formatId(member.memberId)}-`;
  const name = (await spool.get(NAME_FILE))?.toString() ?? '';
  // Forcing a new cluster may drop entries that the other members have backed up.
  if (STREAM_NAME.test(name) && name.startsWith(ids) && !member.config.forceNewCluster) {
    const older = new OlderLog(spool, name);
    await older.load();
    const files = await storage.list(name, older.otherNames);
    for (const { path } of files) if (path.endsWith(TEMPORARY_SUFFIX)) await storage.remove(path);
    const { segments, snapshots } = parseStream(name, files);
    const last = segments.at(-1);
    if (last === undefined) return { name, end: snapshots.at(-1) ?? null, older };
    try {
      if (await agreesWithLog(member, storage, last)) return { name, end: last, older };
    } catch (error) {
      if (!(error instanceof BackupFileError)) throw error;
      onDamaged(last, error);
      return { name, end: last, older };
    }
    member.log('warn', 'the data folder does not continue its backup; starting a new stream', { old: name });
  }
  const fresh = ids + Buffer.from(member.env.randomBytes(4)).toString('hex');
  await spool.put(NAME_FILE, Buffer.from(fresh));
  return { name: fresh, end: null, older: new OlderLog(spool, fresh) };
}

/** False when the data folder was replaced by an older copy of itself. */
async function agreesWithLog(member: Member, storage: BackupStorage, segment: Segment): Promise<boolean> {
  const shipped = (await readSegment(storage, segment)).entries.at(-1);
  const [own] = member.logEntries(segment.index, segment.index + 1, 0);
  if (own === undefined) return segment.index <= member.committedIndex;
  return own.term === shipped?.term && Buffer.compare(own.data, shipped.data) === 0;
}
