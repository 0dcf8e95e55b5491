/**
 * Validates a batch in isolation, before any state changes. It is as strict as the decoder
 * (`../format/frame-body.ts`), so that nothing is acknowledged that the next start would reject. `../log.ts`
 * checks that the batch fits the log.
 */
import { MAX_ENTRY_BYTES, type WalBatch } from '../wal.ts';

/** A batch's entries and marker, with their headers, must fit in one frame. */
const MAX_BATCH_BYTES = MAX_ENTRY_BYTES + 1024;
const MAX_VOTE = 2n ** 64n - 1n;

/** @throws RangeError */
export function checkBatch({ entries, hardState, snapshotMarker: marker }: WalBatch): void {
  if (hardState !== null) {
    checkCounter('term of the hard state', hardState.term);
    checkCounter('commit index of the hard state', hardState.commit);
    if (typeof hardState.vote !== 'bigint' || hardState.vote < 0n || hardState.vote > MAX_VOTE) {
      throw new RangeError(`the vote ${hardState.vote} is not a 64-bit id`);
    }
  }
  let bytes = 0;
  if (marker) {
    checkCounter('index of the snapshot marker', marker.index);
    checkCounter('term of the snapshot marker', marker.term);
    const { voters, votersOutgoing, learners, learnersNext } = marker.conf;
    for (const ids of [voters, votersOutgoing, learners, learnersNext]) bytes += ids.length * 8;
  }
  const first = entries[0]?.index ?? 1;
  if (first < 1) throw new RangeError(`entry ${first} does not exist: entries begin at 1`);
  let next = first;
  for (const entry of entries) {
    if (entry.index !== next++) throw new RangeError(`entry ${entry.index} is out of order`);
    checkCounter('index of an entry', entry.index);
    checkCounter('term of an entry', entry.term);
    if (entry.type !== 0 && entry.type !== 1)
      throw new RangeError(`entry ${entry.index} has type ${entry.type}`);
    if (!ArrayBuffer.isView(entry.data))
      throw new RangeError(`the data of entry ${entry.index} are not bytes`);
    bytes += entry.data.length + 16;
    if (entry.data.length > MAX_ENTRY_BYTES || bytes > MAX_BATCH_BYTES) {
      throw new RangeError(`a batch holds at most ${MAX_ENTRY_BYTES} bytes`);
    }
  }
}

function checkCounter(what: string, value: number): void {
  if (Number.isSafeInteger(value) && value >= 0) return;
  throw new RangeError(`the ${what} is no counter: ${value}`);
}
