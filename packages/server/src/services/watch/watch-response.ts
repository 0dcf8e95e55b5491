/**
 * Hand-written encoders of `WatchResponse`.
 *
 * A response with events has three parts: header, watch id and events. The first and last are encoded once
 * for all watches that receive the same group, and the transport takes them by reference. Large records
 * are not copied into the events, but are further parts.
 */
import type { EventGroup, StoreEvent, WatchId } from '@quorate/mvcc';
import { sizeBigintField, sizeDelimited, sizeNumberField, WireWriter } from '@quorate/proto';
import type { ResponseHeader } from '../header.ts';
import { checkResponseSize } from '../header.ts';
import { fieldParts, SHARED_RECORD_BYTES } from '../parts.ts';

const WATCH_ID = 0x10;
const CREATED = 0x18;
const CANCELED = 0x20;
const COMPACT_REVISION = 0x28;
const CANCEL_REASON = 0x32;
const FRAGMENT = 0x38;
const EVENTS = 0x5a;
const EVENT_PREV_KV = 0x1a;

/** Tag and value of a boolean field that is set. */
const FLAG_BYTES = 2;
/** A copy is made once, but parts cost each watcher time. So for a lone one they pay from a smaller size. */
const LONE_RECORD_BYTES = 8 * 1024;
/** A send queue moves its remaining parts after each frame, so they must be few. */
const MAX_PARTED_EVENTS = 512;

const EMPTY = new Uint8Array(0);

/** A response without events: created, canceled, progress. */
export interface ControlResponse {
  readonly watchId: WatchId;
  readonly revision: number;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compactRevision?: number;
  readonly cancelReason?: string;
}

export function encodeControl(header: ResponseHeader, response: ControlResponse): Uint8Array {
  const { watchId, revision, created = false, canceled = false, compactRevision = 0 } = response;
  const reason = response.cancelReason === undefined ? EMPTY : Buffer.from(response.cancelReason);
  const flagBytes = (created ? FLAG_BYTES : 0) + (canceled ? FLAG_BYTES : 0);
  const reasonBytes = reason.length === 0 ? 0 : sizeDelimited(reason.length);
  const writer = begin(header, revision, watchId, flagBytes + sizeNumberField(compactRevision) + reasonBytes);
  if (created) writer.numberField(CREATED, 1);
  if (canceled) writer.numberField(CANCELED, 1);
  writer.numberField(COMPACT_REVISION, compactRevision);
  if (reason.length > 0) writer.delimited(CANCEL_REASON, reason);
  return writer.buffer;
}

/** Ids count from 0 on each stream, so the encodings of the first ones are kept. */
const CACHED_IDS = 1_024;
const idFields = new Array<Uint8Array | undefined>(CACHED_IDS);

function idField(watchId: WatchId): Uint8Array {
  if (typeof watchId !== 'number' || watchId < 0 || watchId >= CACHED_IDS) return encodeId(watchId);
  // A copy, so that it does not keep one of Node's shared slabs alive.
  idFields[watchId] ??= new Uint8Array(encodeId(watchId));
  return idFields[watchId];
}

function encodeId(watchId: WatchId): Uint8Array {
  return writeId(new WireWriter(sizeId(watchId)), watchId).buffer;
}

/** Encodings shared by the watches of one group, cached by `EventGroup.memo`. */
interface SharedFields {
  readonly bytes: number;
  /** Null until a response has all the events. */
  events: Uint8Array[] | null;
  /** The events of each fragment, by the room that header and watch id leave for them. */
  fragments: Map<number, Uint8Array[][]> | null;
  /** The header field for `revision`. */
  header: Uint8Array;
  revision: number;
}

function share(group: EventGroup): SharedFields {
  const bytes = sizeEvents(group, group.events());
  return { bytes, events: null, fragments: null, header: EMPTY, revision: -1 };
}

/**
 * Encodes all events of a group as the parts of one message. They are shared and must not be modified.
 * @throws ResponseTooLargeError
 */
export function encodeEventsResponse(
  header: ResponseHeader,
  watchId: WatchId,
  revision: number,
  group: EventGroup,
): Uint8Array[] {
  const shared = group.memo(share);
  if (shared.revision !== revision) {
    shared.header = header.begin(revision, 0).buffer;
    shared.revision = revision;
  }
  const id = idField(watchId);
  checkResponseSize(shared.header.length + id.length + shared.bytes);
  shared.events ??= eventParts(group, group.events(), shared.bytes);
  const { events } = shared;
  // This runs for each watcher, and spreading is slow.
  return events.length === 1 ? [shared.header, id, events[0]!] : [shared.header, id, ...events];
}

/**
 * Splits the response into fragments under `maxBytes`, each with at least one event (sem-118).
 * @returns the parts of each message. They are shared and must not be modified.
 */
export function encodeFragments(
  header: ResponseHeader,
  watchId: WatchId,
  revision: number,
  group: EventGroup,
  maxBytes: number,
): Uint8Array[][] {
  const room = maxBytes - sizeDelimited(header.size(revision)) - sizeId(watchId);
  const shared = group.memo(share);
  if (group.size < 2 || shared.bytes < room) return [encodeEventsResponse(header, watchId, revision, group)];
  shared.fragments ??= new Map();
  const payloads = shared.fragments.get(room) ?? splitEvents(group, room - FLAG_BYTES);
  shared.fragments.set(room, payloads);
  return payloads.map((payload, index) => {
    const isLast = index === payloads.length - 1;
    const head = begin(header, revision, watchId, isLast ? 0 : FLAG_BYTES);
    if (!isLast) head.numberField(FRAGMENT, 1);
    return [head.buffer, ...payload];
  });
}

/** Encodes the events in pieces that are under `maxBytes` or have only one event. */
function splitEvents(group: EventGroup, maxBytes: number): Uint8Array[][] {
  const events = group.events();
  const payloads: Uint8Array[][] = [];
  let from = 0;
  while (from < events.length) {
    let to = from;
    let bytes = 0;
    do {
      bytes += sizeDelimited(eventBytes(group, events[to]!));
      to += 1;
    } while (to < events.length && bytes + sizeDelimited(eventBytes(group, events[to]!)) < maxBytes);
    payloads.push(eventParts(group, events.slice(from, to), bytes));
    from = to;
  }
  return payloads;
}

/** Bytes of an event with its previous record, without tag and length. */
function eventBytes(group: EventGroup, event: StoreEvent): number {
  const previous = group.previousOf(event);
  return event.encoded.length + (previous === null ? 0 : sizeDelimited(previous.encoded.length));
}

function sizeEvents(group: EventGroup, events: readonly StoreEvent[]): number {
  return events.reduce((sum, event) => sum + sizeDelimited(eventBytes(group, event)), 0);
}

/** @param bytes their size in the response */
function eventParts(group: EventGroup, events: readonly StoreEvent[], bytes: number): Uint8Array[] {
  const maxCopiedBytes = group.isShared ? SHARED_RECORD_BYTES : LONE_RECORD_BYTES;
  if (events.length > MAX_PARTED_EVENTS || bytes <= events.length * maxCopiedBytes)
    return [encodeEvents(group, events, bytes)];
  return events.flatMap((event) => {
    const previous = group.previousOf(event);
    const previousParts = previous === null ? [] : fieldParts(EVENT_PREV_KV, [previous.encoded]);
    return fieldParts(EVENTS, [event.encoded, ...previousParts]);
  });
}

function encodeEvents(group: EventGroup, events: readonly StoreEvent[], bytes: number): Uint8Array {
  const writer = new WireWriter(checkResponseSize(bytes));
  for (const event of events) {
    writer.beginDelimited(EVENTS, eventBytes(group, event));
    writer.raw(event.encoded);
    const previous = group.previousOf(event);
    if (previous !== null) writer.delimited(EVENT_PREV_KV, previous.encoded);
  }
  return writer.buffer;
}

function begin(header: ResponseHeader, revision: number, watchId: WatchId, restBytes: number): WireWriter {
  return writeId(header.begin(revision, sizeId(watchId) + restBytes), watchId);
}

function writeId(writer: WireWriter, watchId: WatchId): WireWriter {
  if (typeof watchId === 'number') writer.numberField(WATCH_ID, watchId);
  else writer.bigintField(WATCH_ID, watchId);
  return writer;
}

function sizeId(watchId: WatchId): number {
  return typeof watchId === 'number' ? sizeNumberField(watchId) : sizeBigintField(watchId);
}
