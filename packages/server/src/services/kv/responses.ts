/**
 * Encodes KV outcomes as responses. Records already hold their `mvccpb.KeyValue` bytes, so only tags, lengths
 * and headers are written here. Every encoder throws ResponseTooLargeError if the result would not fit.
 */
import type { KeyRecord, RangePage, Steps } from '@quorate/mvcc';
import { sizeDelimited, sizeNumberField, WireWriter } from '@quorate/proto';
import type {
  DeleteRangeOutcome,
  KvOutcome,
  PutOutcome,
  RangeOutcome,
  TxnOutcome,
} from '../../apply/results.ts';
import { checkResponseSize, type ResponseHeader } from '../header.ts';
import { fieldParts, SHARED_RECORD_BYTES } from '../parts.ts';

/** A batch within both limits is encoded in well under a millisecond. */
const BATCH_RECORDS = 512;
const BATCH_BYTES = 256 * 1024;
/** Each response within a txn makes some tiny parts, whose objects no queue counts. */
const MAX_PARTED_OPS = 512;

const NO_RECORDS: readonly KeyRecord[] = [];

/** A read-only txn's outcome has the same form. */
export type WriteOutcome = Exclude<KvOutcome, RangeOutcome>;
type Releasable = Pick<RangePage, 'release'>;

/** Tags of the oneof in `ResponseOp`. */
const OP_TAGS = { range: 0x0a, put: 0x12, 'delete-range': 0x1a, txn: 0x22 } as const;

export function encodeRangeResponse(header: ResponseHeader, outcome: RangeOutcome): Uint8Array {
  return writeRange(header.begin(outcome.revision, sizeRange(outcome)), outcome);
}

export function encodePutResponse(header: ResponseHeader, outcome: PutOutcome): Uint8Array {
  return writePut(header.begin(outcome.revision, sizePut(outcome)), outcome);
}

export function encodeDeleteRangeResponse(header: ResponseHeader, outcome: DeleteRangeOutcome): Uint8Array {
  return writeDeleteRange(header.begin(outcome.revision, sizeDeleteRange(outcome)), outcome);
}

export function encodeTxnResponse(header: ResponseHeader, outcome: TxnOutcome): Uint8Array {
  const sizes: number[] = [];
  return writeTxn(header.begin(outcome.revision, sizeTxn(outcome, sizes)), outcome, { sizes, next: 0 });
}

/** Any response whose only field is the header. */
export function encodeHeaderResponse(header: ResponseHeader, revision: number): Uint8Array {
  return header.begin(revision, 0).buffer;
}

/** One chunk of a RangeStream. Only the last has a header (sem-038). */
export function rangeStreamParts(header: ResponseHeader | null, outcome: RangeOutcome): Uint8Array[] {
  const { page, ...rest } = outcome;
  const head = header && encodeHeaderResponse(header, outcome.revision);
  const bodyBytes = sizeRange(outcome);
  const size = (head?.length ?? 0) + bodyBytes;
  const writer = new WireWriter(checkResponseSize(sizeDelimited(size)) - bodyBytes);
  writer.beginDelimited(0x0a, size);
  if (head !== null) writer.raw(head);
  return [writer.buffer, ...(page?.chunks ?? []), encodeRangeBody(rest)];
}

/** Whether `records` are best sorted and copied into one message at once. */
export function fitsOneBatch(records: readonly KeyRecord[]): boolean {
  return records.length <= BATCH_RECORDS && sizeRecords(records) <= BATCH_BYTES && !areLarge(records);
}

/**
 * Returns what frees large records once they are sent. Left alone, they would cause one full garbage
 * collection after another. Small ones are copied into the response, and must not be held that long.
 */
export function releaseLarge(records: readonly KeyRecord[]): (() => void) | undefined {
  return areLent(records) ? releaseAll(records) : undefined;
}

/** Like `releaseLarge`, for all pages and records of an outcome. */
export function releaseOutcome(outcome: KvOutcome): (() => void) | undefined {
  const lent = collectLent(outcome, []);
  return lent.length === 0 ? undefined : releaseAll(lent);
}

function collectLent(outcome: KvOutcome, lent: Releasable[]): Releasable[] {
  if (outcome.kind === 'txn') for (const response of outcome.responses) collectLent(response, lent);
  else if (outcome.kind === 'range' && outcome.page !== undefined) lent.push(outcome.page);
  else if (areLent(recordsOf(outcome))) lent.push(...recordsOf(outcome));
  return lent;
}

function releaseAll(lent: readonly Releasable[]): () => void {
  return () => {
    for (const holder of lent) holder.release?.();
  };
}

function recordsOf(outcome: Exclude<KvOutcome, TxnOutcome>): readonly KeyRecord[] {
  if (outcome.kind === 'put') return outcome.previous === null ? NO_RECORDS : [outcome.previous];
  return outcome.kind === 'range' ? outcome.records : outcome.previous;
}

function areLent(records: readonly KeyRecord[]): boolean {
  return records.length <= BATCH_RECORDS && areLarge(records);
}

function areLarge(records: readonly KeyRecord[]): boolean {
  return sizeRecords(records) > records.length * SHARED_RECORD_BYTES;
}

/** `records` as a repeated field. */
function recordParts(tag: number, records: readonly KeyRecord[]): Uint8Array[] {
  if (areLarge(records)) return records.flatMap(({ encoded }) => fieldParts(tag, [encoded]));
  const writer = new WireWriter(sizeRecords(records));
  for (const { encoded } of records) writer.delimited(tag, encoded);
  return [writer.buffer];
}

/** A RangeResponse around records that are already encoded, in parts that are sent without being joined. */
export function rangeParts(
  header: ResponseHeader,
  page: Pick<RangePage, 'chunks' | 'bytes' | 'count' | 'revision'>,
  more: boolean,
): Uint8Array[] {
  const head = encodeHeaderResponse(header, page.revision);
  const tail = encodeRangeBody({ records: [], more, count: page.count });
  checkResponseSize(head.length + page.bytes + tail.length);
  return [head, ...page.chunks, tail];
}

/** `rangeParts` for a large outcome; yields after each batch of records. */
export function* encodeRangeParts(header: ResponseHeader, outcome: RangeOutcome): Steps<Uint8Array[]> {
  const { batches, bytes } = yield* inResponseBatches(outcome.records);
  // Framed first, so that an oversized response is refused before any record is copied.
  const [head, tail] = rangeParts(header, { ...outcome, chunks: [], bytes }, outcome.more);
  return [head!, ...(yield* encodeBatches(0x12, batches)), tail!];
}

/** Whether `encodeOutcomeParts` suits it better than one message. */
export function isBestInParts(outcome: WriteOutcome): boolean {
  if (outcome.kind !== 'txn') return !fitsOneBatch(recordsOf(outcome));
  const sizes: number[] = [];
  const bytes = sizeTxn(outcome, sizes);
  if (sizes.length === 0 || sizes.length > MAX_PARTED_OPS) return false;
  return bytes > Math.min(BATCH_BYTES, sizes.length * SHARED_RECORD_BYTES);
}

/** A response in parts, which include its pages and large records; yields after each batch of records. */
export function* encodeOutcomeParts(header: ResponseHeader, outcome: WriteOutcome): Steps<Uint8Array[]> {
  const head = encodeHeaderResponse(header, outcome.revision);
  checkResponseSize(head.length + sizeBody(outcome, []));
  return [head, ...(yield* bodyParts(outcome))];
}

/** `bytes` is what all of them take in a response. */
function* inResponseBatches(records: readonly KeyRecord[]): Steps<{ batches: KeyRecord[][]; bytes: number }> {
  const batches: KeyRecord[][] = [];
  let bytes = 0;
  for (let end = 0; end < records.length;) {
    const start = end;
    const maxEnd = Math.min(start + BATCH_RECORDS, records.length);
    const maxBytes = bytes + BATCH_BYTES;
    while (end < maxEnd && bytes < maxBytes) bytes += sizeDelimited(records[end++]!.encoded.length);
    batches.push(records.slice(start, end));
    yield;
  }
  return { batches, bytes };
}

function* encodeBatches(tag: number, batches: readonly KeyRecord[][]): Steps<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for (const batch of batches) {
    parts.push(...recordParts(tag, batch));
    yield;
  }
  return parts;
}

// The functions below handle bodies: every field of a response except its header.

type RangeBody = Pick<RangeOutcome, 'records' | 'page' | 'more' | 'count'>;

function encodeRangeBody(body: RangeBody): Uint8Array {
  return writeRange(new WireWriter(sizeRange(body)), body);
}

function* bodyParts(outcome: KvOutcome): Steps<Uint8Array[]> {
  if (outcome.kind === 'range') return yield* rangeBodyParts(outcome);
  if (outcome.kind === 'delete-range') return yield* deleteRangeBodyParts(outcome);
  if (outcome.kind === 'txn') return yield* txnBodyParts(outcome);
  return outcome.previous === null ? [] : recordParts(0x12, [outcome.previous]);
}

function* rangeBodyParts({ records, page, more, count }: RangeBody): Steps<Uint8Array[]> {
  const { batches } = yield* inResponseBatches(records);
  const parts = yield* encodeBatches(0x12, batches);
  return [...(page?.chunks ?? []), ...parts, encodeRangeBody({ records: [], more, count })];
}

function* deleteRangeBodyParts(outcome: DeleteRangeOutcome): Steps<Uint8Array[]> {
  const count = { ...outcome, previous: NO_RECORDS };
  const { batches } = yield* inResponseBatches(outcome.previous);
  const parts = yield* encodeBatches(0x1a, batches);
  return [writeDeleteRange(new WireWriter(sizeDeleteRange(count)), count), ...parts];
}

function* txnBodyParts({ succeeded, responses }: TxnOutcome): Steps<Uint8Array[]> {
  const fields: Uint8Array[][] = [succeeded ? [Uint8Array.of(0x10, 1)] : []];
  for (const response of responses) {
    const header = new WireWriter(sizeInnerHeader(response));
    writeInnerHeader(header, response);
    const content = [header.buffer, ...(yield* bodyParts(response))];
    fields.push(fieldParts(0x1a, fieldParts(OP_TAGS[response.kind], content)));
    yield;
  }
  return fields.flat();
}

function sizeRecords(records: readonly KeyRecord[]): number {
  let size = 0;
  for (const record of records) size += sizeDelimited(record.encoded.length);
  return size;
}

function sizeRange({ records, page, more, count }: RangeBody): number {
  return sizeRecords(records) + (page?.bytes ?? 0) + (more ? 2 : 0) + sizeNumberField(count);
}

function writeRange(writer: WireWriter, { records, page, more, count }: RangeBody): Uint8Array {
  if (page !== undefined) for (const chunk of page.chunks) writer.raw(chunk);
  for (const record of records) writer.delimited(0x12, record.encoded);
  if (more) writer.numberField(0x18, 1);
  writer.numberField(0x20, count);
  return writer.buffer;
}

function sizePut({ previous }: PutOutcome): number {
  return previous === null ? 0 : sizeDelimited(previous.encoded.length);
}

function writePut(writer: WireWriter, { previous }: PutOutcome): Uint8Array {
  if (previous !== null) writer.delimited(0x12, previous.encoded);
  return writer.buffer;
}

function sizeDeleteRange({ deleted, previous }: DeleteRangeOutcome): number {
  return sizeNumberField(deleted) + sizeRecords(previous);
}

function writeDeleteRange(writer: WireWriter, { deleted, previous }: DeleteRangeOutcome): Uint8Array {
  writer.numberField(0x10, deleted);
  for (const record of previous) writer.delimited(0x1a, record.encoded);
  return writer.buffer;
}

/** Inside a txn a header holds only the revision, and that of a nested txn is empty (sem-002). */
function innerRevision(response: KvOutcome): number {
  return response.kind === 'txn' ? 0 : response.revision;
}

function sizeInnerHeader(response: KvOutcome): number {
  return sizeDelimited(sizeNumberField(innerRevision(response)));
}

function writeInnerHeader(writer: WireWriter, response: KvOutcome): void {
  const revision = innerRevision(response);
  writer.beginDelimited(0x0a, sizeNumberField(revision));
  writer.numberField(0x18, revision);
}

function sizeBody(outcome: KvOutcome, sizes: number[]): number {
  if (outcome.kind === 'range') return sizeRange(outcome);
  if (outcome.kind === 'put') return sizePut(outcome);
  return outcome.kind === 'txn' ? sizeTxn(outcome, sizes) : sizeDeleteRange(outcome);
}

/** @param sizes receives the size of every nested response in writing order, so each is measured only once */
function sizeTxn(outcome: TxnOutcome, sizes: number[]): number {
  let total = outcome.succeeded ? 2 : 0;
  for (const response of outcome.responses) {
    const slot = sizes.push(0) - 1;
    const size = sizeInnerHeader(response) + sizeBody(response, sizes);
    sizes[slot] = size;
    total += sizeDelimited(sizeDelimited(size));
  }
  return total;
}

function writeTxn(
  writer: WireWriter,
  txn: TxnOutcome,
  cursor: { sizes: number[]; next: number },
): Uint8Array {
  if (txn.succeeded) writer.numberField(0x10, 1);
  for (const response of txn.responses) {
    const size = cursor.sizes[cursor.next++]!;
    writer.beginDelimited(0x1a, sizeDelimited(size));
    writer.beginDelimited(OP_TAGS[response.kind], size);
    writeInnerHeader(writer, response);
    if (response.kind === 'range') writeRange(writer, response);
    else if (response.kind === 'put') writePut(writer, response);
    else if (response.kind === 'delete-range') writeDeleteRange(writer, response);
    else writeTxn(writer, response, cursor);
  }
  return writer.buffer;
}
