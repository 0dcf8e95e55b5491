/**
 * A scan of `log` that checks each record, and notices a damaged page. LMDB takes such a page for keys
 * outside the range, so a plain scan would begin late or end early, and pass for complete.
 */
import {
  type BackendReader,
  corruption,
  type RecordVisitor,
  type ScanRange,
  type StoredFrame,
} from '../backend/backend.ts';
import { ReusableFrame } from '../backend/reusable-frame.ts';
import { compareBytes, EMPTY } from '../bytes.ts';
import { isWellFormed } from '../format/log-record.ts';
import { readMain, readSub, revisionKey } from '../format/revision.ts';
import { LOG } from '../format/tables.ts';
import { isIntact } from '../rows/record-checksum.ts';

/**
 * Visits the records from `(fromMain, fromSub)` on and before `endMain`.
 * @param areValuesWanted see `isIntact`
 * @returns false if `visit` stopped it
 * @throws BackendError, after which what was visited must be discarded
 */
export function checkedScan(
  reader: BackendReader,
  fromMain: number,
  fromSub: number,
  endMain: number,
  visit: RecordVisitor,
  areValuesWanted = true,
): boolean {
  const low = revisionKey(fromMain, fromSub);
  let first: Uint8Array | null = null;
  let nextMain = fromMain;
  let nextSub = fromSub;
  let wantsMore = true;
  // Where a page that belongs elsewhere would begin. Compactions leave too many gaps to check each.
  const widestGap = { after: 0, before: 0 };
  // Without a bound, so that the row which ends the scan is checked too.
  scanFrom(reader, fromMain, fromSub, (main, sub, frame) => {
    const isInOrder = main > nextMain || (main === nextMain && sub >= nextSub);
    if (!isInOrder) throw damageNear(reader, nextMain);
    if (!isIntact(frame, main, sub, areValuesWanted && main < endMain)) throw damagedRecord(reader, main);
    if (main >= endMain) return false;
    if (first === null) first = revisionKey(main, sub);
    else if (main - nextMain > widestGap.before - widestGap.after) {
      widestGap.after = nextMain;
      widestGap.before = main;
    }
    nextMain = main;
    nextSub = sub + 1;
    wantsMore = visit(main, sub, frame);
    return wantsMore;
  });
  if (first !== null) checkGap(reader, low, first);
  checkGap(reader, revisionKey(widestGap.after + 1, 0), revisionKey(widestGap.before, 0));
  if (wantsMore) checkGap(reader, revisionKey(nextMain, nextSub), revisionKey(endMain, 0));
  return wantsMore;
}

function scanFrom(reader: BackendReader, main: number, sub: number, visit: RecordVisitor<StoredFrame>): void {
  const mapped = reader.mappedLog?.();
  if (mapped) {
    mapped.scan(main, sub, visit);
    return;
  }
  const frame = new ReusableFrame();
  reader.scan(LOG, { low: revisionKey(main, sub), high: null }, (key, value) =>
    visit(readMain(key, 0), readSub(key, 0), frame.show(value, 0, value.length)),
  );
}

/** Confirms from the other side that `[low, high)` has no record. */
function checkGap(reader: BackendReader, low: Uint8Array, high: Uint8Array): void {
  if (compareBytes(low, high) >= 0) return;
  // A blank row passes for the end of the table. So if nothing seems to lie before the gap, the first row
  // has to confirm that, and if there seems to be none, the last.
  const isEmpty =
    testFirst(reader, { low: EMPTY, high, reverse: true }, (key) => compareBytes(key, low) < 0) ??
    testFirst(reader, { low: EMPTY, high: null }, (key) => compareBytes(key, high) >= 0) ??
    testFirst(reader, { low: EMPTY, high: null, reverse: true }, () => false);
  if (isEmpty === false) throw damageNear(reader, readMain(low, 0));
}

/** Whether the first row of a scan is a record whose key passes `test`; null if there is no row. */
function testFirst(reader: BackendReader, range: ScanRange, test: (key: Uint8Array) => boolean) {
  let passes: boolean | null = null;
  reader.scan(LOG, range, (key, value) => {
    passes = test(key) && isWellFormed(value, 0, value.length);
    return false;
  });
  return passes as boolean | null;
}

export function damagedRecord(reader: Pick<BackendReader, 'onCorruption'>, main: number): Error {
  return corruption(reader, `a record of revision ${main} does not match its checksum`);
}

export function damageNear(reader: BackendReader, main: number): Error {
  return corruption(reader, `records near revision ${main} are missing or malformed`);
}
