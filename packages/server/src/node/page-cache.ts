/**
 * Reads the store's file into the page cache after a start, in the background.
 *
 * The file is mapped, so a page that is not cached blocks the main thread until the disk has delivered it.
 * After a reboot, the first large list would do so for all of them, perhaps days later and on the leader.
 * etcd reads its whole file before it serves.
 */
import { close, openSync, readv } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Env, sleep } from '../env.ts';

const CHUNK_BYTES = 1024 * 1024;
/** A smaller file takes few page faults. */
const MIN_FILE_BYTES = 16 * CHUNK_BYTES;
/** The replay and the first requests come first. */
const DELAY_MS = 1_000;
/** About 50 MB a second unless it is urgent, since the log may share the disk's bandwidth. */
const MIN_REST_MS = 20;
/** A slow disk is used for a third of the time. */
const REST_PER_READ = 2;
/**
 * After so many page faults in one round, the member is mostly waiting for pages. Its turns are long then,
 * and each read has to wait for one. So the next has a chunk for each fault, and no rest.
 */
const URGENT_FAULTS = 4;
const MAX_CHUNKS = 32;

/**
 * Never fails: the store works without it.
 * @param roomBytes a larger file is left alone, as its end would push out its beginning
 */
export async function warmPageCache(
  storeDirectory: string,
  roomBytes: number,
  signal: AbortSignal,
  env: Pick<Env, 'monotonicMs' | 'setTimer' | 'log'>,
  countPageFaults = () => process.resourceUsage().majorPageFault,
): Promise<void> {
  await sleep(env, DELAY_MS, signal);
  if (signal.aborted) return;
  try {
    const name = (await readdir(storeDirectory)).findLast((each) => /^store-\d+\.mdb$/.test(each));
    if (name === undefined) return;
    const path = join(storeDirectory, name);
    const { size } = await stat(path);
    if (size < MIN_FILE_BYTES || size > roomBytes) return;
    const buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
    let bytes = 0;
    let pageFaults = countPageFaults();
    for (let position = 0; position < size;) {
      const startedMs = env.monotonicMs();
      const newFaults = countPageFaults() - pageFaults;
      pageFaults += newFaults;
      const isUrgent = newFaults >= URGENT_FAULTS;
      const chunks = Array<Buffer>(isUrgent ? Math.min(newFaults, MAX_CHUNKS) : 1).fill(buffer);
      bytes += await readChunks(path, position, chunks);
      position += chunks.length * CHUNK_BYTES;
      if (!isUrgent)
        await sleep(env, Math.max(MIN_REST_MS, REST_PER_READ * (env.monotonicMs() - startedMs)), signal);
      if (signal.aborted) return;
    }
    env.log.log('info', 'read the store into the page cache', { bytes });
  } catch (error) {
    // By a defragmentation or a snapshot, whose new file is cached already.
    const isReplaced = (error as NodeJS.ErrnoException).code === 'ENOENT';
    if (!isReplaced) env.log.log('warn', 'cannot read the store into the page cache', { error });
  }
}

/** Opens the file each time, so that a deleted one gives its space back at once. */
function readChunks(path: string, position: number, chunks: Buffer[]): Promise<number> {
  return new Promise((resolve, reject) => {
    const descriptor = openSync(path, 'r');
    readv(descriptor, chunks, position, (error, bytes) => {
      close(descriptor, () => {});
      if (error === null) resolve(bytes);
      else reject(error);
    });
  });
}
