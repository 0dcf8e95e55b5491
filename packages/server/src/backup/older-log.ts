/**
 * The segments before a stream's newest snapshot. A busy week leaves a million of them, and they never
 * change, so the member remembers their size instead of listing them again.
 *
 * What it remembers is kept in the spool. That is only a cache: without it, the whole stream is listed once.
 */
import { parseStream, type Stream, segmentsFrom, totalBytes } from './catalog.ts';
import { BackupFileError, FileBuilder, readChunks } from './format.ts';
import { type BackupStorage, type NameRange, TEMPORARY_SUFFIX } from './storage.ts';

const FILE = 'older-log';

/** Consecutive segments that expire together. */
export interface Stretch {
  /** Their last entry. */
  readonly index: number;
  readonly bytes: number;
  /** The segments after them begin at this entry or later. */
  readonly nextIndex: number;
}

export class OlderLog {
  /** Oldest first. */
  stretches: readonly Stretch[] = [];
  readonly #spool: BackupStorage;
  readonly #stream: string;

  constructor(spool: BackupStorage, stream: string) {
    this.#spool = spool;
    this.#stream = stream;
  }

  async load(): Promise<void> {
    try {
      const [json] = await readChunks(this.#spool, FILE);
      const { stream, stretches } = JSON.parse(new TextDecoder().decode(json));
      if (stream === this.#stream) this.stretches = stretches;
    } catch (error) {
      if (!(error instanceof BackupFileError)) throw error;
    }
  }

  /** The next listing is then of the whole stream. */
  forget(): void {
    this.stretches = [];
  }

  /** The names that remain to be listed: later segments, and all snapshots. */
  get otherNames(): NameRange {
    return { from: segmentsFrom(this.stretches.at(-1)?.nextIndex ?? 0), to: null };
  }

  /**
   * Takes over the segments that end before a snapshot, except the last, from which a restart resumes.
   * @param listing of `otherNames`, after merging
   */
  async absorb(listing: Stream): Promise<void> {
    const { segments } = listing;
    const stretches = [...this.stretches];
    let start = 0;
    for (const snapshot of listing.snapshots.filter(({ hasAllParts }) => hasAllParts)) {
      let end = start;
      while (end < segments.length - 1 && segments[end]!.index <= snapshot.index) end++;
      if (end === start) continue;
      const { index } = segments[end - 1]!;
      // A listing can miss a segment that was uploaded meanwhile, and yet show a later one.
      const nextIndex = Math.min(segments[end]!.firstIndex, index + 1);
      stretches.push({ index, bytes: totalBytes(segments.slice(start, end)), nextIndex });
      start = end;
    }
    if (start > 0) await this.#save(stretches);
  }

  /** Deletes the stretches that end at or before `index`, with one listing for each. */
  async expire(
    index: number,
    storage: BackupStorage,
    remove: (paths: readonly string[]) => Promise<void>,
  ): Promise<void> {
    while (this.stretches[0] !== undefined && this.stretches[0].index <= index) {
      const names = { from: segmentsFrom(0), to: segmentsFrom(this.stretches[0].nextIndex) };
      const files = await storage.list(this.#stream, names);
      const { segments, unused } = parseStream(this.#stream, files);
      const unfinished = files.filter(({ path }) => path.endsWith(TEMPORARY_SUFFIX));
      const expired = segments.filter((segment) => segment.index <= index);
      await remove([...expired, ...unused, ...unfinished].map(({ path }) => path));
      await this.#save(this.stretches.slice(1));
    }
  }

  async #save(stretches: readonly Stretch[]): Promise<void> {
    const builder = new FileBuilder();
    builder.chunk(Buffer.from(JSON.stringify({ stream: this.#stream, stretches })));
    await this.#spool.put(FILE, builder.finish(FILE));
    this.stretches = stretches;
  }
}
