/**
 * Finds out whether two data folders have written into one stream, as a member and a copy of it do.
 *
 * Both go on from the entry at which the stream ended, so their segments overlap. Those of a single writer
 * can overlap too, after a merge or an upload that arrived late, but then they hold the same entries.
 */
import type { Entry } from '@quorate/raft';
import type { Segment, Stream } from './catalog.ts';
import { BackupFileError, readSegment } from './format.ts';
import type { BackupStorage } from './storage.ts';

export interface Fork {
  /** All files agree on the entries before this one. */
  readonly index: number;
  /** Names two files that disagree. */
  readonly description: string;
}

/** Reads only segments that overlap, which are normally none. Those that cannot be read are passed over. */
export async function findFork(storage: BackupStorage, stream: Stream): Promise<Fork | null> {
  const contained = stream.unused.filter((file): file is Segment => 'firstIndex' in file);
  const all = [...stream.segments, ...contained].sort((a, b) => a.firstIndex - b.firstIndex);
  let furthest: Segment | undefined;
  let furthestEntries: readonly Entry[] | undefined;
  for (const segment of all) {
    if (furthest !== undefined && segment.firstIndex <= furthest.index) {
      furthestEntries ??= await readableEntries(storage, furthest);
      const overlap = furthestEntries.slice(segment.firstIndex - furthest.firstIndex);
      const entries = await readableEntries(storage, segment);
      if (entries.some((entry, at) => !isSameEntry(entry, overlap[at] ?? entry))) {
        const description = `${furthest.path} and ${segment.path} hold different histories`;
        return { index: segment.firstIndex, description };
      }
    }
    if (segment.index > (furthest?.index ?? 0)) [furthest, furthestEntries] = [segment, undefined];
  }
  return null;
}

/** What both writers have in common. */
export function beforeFork({ name, snapshots, segments }: Stream, fork: Fork): Stream {
  const isBefore = ({ index }: { readonly index: number }): boolean => index < fork.index;
  return { name, snapshots: snapshots.filter(isBefore), segments: segments.filter(isBefore), unused: [] };
}

/** Two histories can have the same terms, so the data is compared too. */
export function isSameEntry(a: Entry, b: Entry): boolean {
  return a.term === b.term && Buffer.compare(a.data, b.data) === 0;
}

/** None if the file is missing or damaged. */
export async function readableEntries(storage: BackupStorage, segment: Segment): Promise<readonly Entry[]> {
  try {
    return (await readSegment(storage, segment)).entries;
  } catch (error) {
    if (error instanceof BackupFileError) return [];
    throw error;
  }
}
