/**
 * Encoded responses as JSON text. `messageToJson` in `@quorate/proto` defines the mapping; for hot and for
 * large responses this module produces the same text straight from the wire bytes, without building objects.
 *
 *     0a 02 08 05 | 18 01        RangeResponse: header { cluster_id: 5 }, more: true
 *     {"header":{"cluster_id":"5"},"more":true}
 *
 * That needs fields in the order of the proto file, which is how all our encoders write them. Anything else
 * (stored records may come from another writer) goes through the generated codec.
 */
import { type FieldSchema, type MessageSchema, messageToJson, WireReader } from '@quorate/proto';
import { MAX_JSON_DEPTH } from './syntax.ts';

/** Target length of a chunk. Nested messages of fewer bytes are converted in one step. */
const CHUNK_CHARACTERS = 16 * 1024;
/** A multiple of three, so that only the last chunk of a value is padded. */
const BASE64_CHUNK_BYTES = 48 * 1024;
/** They have no string fields, so their text is ASCII. */
const KV_RESPONSES = new Set(
  ['Range', 'Put', 'DeleteRange', 'Txn'].map((name) => `etcdserverpb.${name}Response`),
);
const HOT_RESPONSES = new Set([...KV_RESPONSES, 'etcdserverpb.WatchResponse']);

/**
 * The cheapest way to write a message's text as UTF-8. Node takes longer to measure UTF-8 than to copy it.
 */
export function encodingOf({ typeName }: MessageSchema): BufferEncoding {
  return KV_RESPONSES.has(typeName) ? 'latin1' : 'utf8';
}

/** Converts a small message in one step. */
export function jsonText(bytes: Uint8Array, schema: MessageSchema): string {
  if (!HOT_RESPONSES.has(schema.typeName)) return viaCodec(bytes, schema);
  return new Transcoder(bytes).message(schema, MAX_JSON_DEPTH);
}

/**
 * The text of `jsonText` in chunks, so that the caller decides how long to run.
 * @param parts the message, split as for `UnaryCall.replyParts`
 * @throws RangeError if a message that contains messages has its fields out of order
 */
export function* jsonChunks(
  parts: readonly Uint8Array[],
  schema: MessageSchema,
  depthLeft = MAX_JSON_DEPTH,
): Generator<string, void> {
  if (depthLeft === 0) throw new RangeError('a response is nested too deeply');
  if ([...schema.byNumber.values()].every((field) => field.schema === null)) {
    yield* flatChunks(parts.length === 1 ? parts[0]! : Buffer.concat(parts), schema);
    return;
  }
  const text = new ObjectText();
  for (const { part, content } of withContent(parts)) {
    const transcoder = new Transcoder(part);
    const { reader } = transcoder;
    while (reader.more) {
      const field = text.nextField(reader, schema);
      if (field === null) throw new RangeError('a response has an unexpected field');
      if (field.schema !== null && (content !== null || peekLength(reader) > CHUNK_CHARACTERS)) {
        text.add(field, '');
        yield text.take();
        yield* jsonChunks(content ?? [reader.bytes()], field.schema, depthLeft - 1);
        if (content !== null) break;
      } else text.add(field, transcoder.value(field, depthLeft));
      if (text.length >= CHUNK_CHARACTERS) yield text.take();
    }
  }
  yield text.finish();
}

/**
 * The same for a message that contains none, such as a record. A large value is cut into chunks too, because
 * V8 maps and unmaps memory for each very long string, which costs more than the conversion.
 */
function* flatChunks(bytes: Uint8Array, schema: MessageSchema): Generator<string, void> {
  if (!isInOrder(bytes, schema)) {
    yield viaCodec(bytes, schema);
    return;
  }
  const transcoder = new Transcoder(bytes);
  const { reader } = transcoder;
  const text = new ObjectText();
  while (reader.more) {
    const field = text.nextField(reader, schema)!;
    if (field.type === 'bytes' && peekLength(reader) > BASE64_CHUNK_BYTES) {
      text.add(field, '"');
      for (let left = reader.length(); left > 0; left -= BASE64_CHUNK_BYTES)
        yield text.take() + transcoder.string('base64', Math.min(left, BASE64_CHUNK_BYTES));
      text.append('"');
    } else text.add(field, transcoder.value(field, 0));
  }
  yield text.finish();
}

function isInOrder(bytes: Uint8Array, schema: MessageSchema): boolean {
  const reader = new WireReader(bytes);
  const text = new ObjectText();
  while (reader.more) {
    const start = reader.position;
    if (text.nextField(reader, schema) === null) return false;
    reader.position = start;
    reader.skip(reader.tag(schema.typeName));
  }
  return true;
}

function peekLength(reader: WireReader): number {
  const start = reader.position;
  const length = reader.length();
  reader.position = start;
  return length;
}

/** Whether a message is split as `jsonChunks` needs it. */
export function isSplitAtFields(parts: readonly Uint8Array[]): boolean {
  try {
    for (const { part, content } of withContent(parts)) {
      const reader = new WireReader(part);
      // Skipping over the protobuf fields is the check: it throws if the last one is cut off.
      if (content === null) while (reader.more) reader.skip(reader.tag('response'));
      else if (!isSplitAtFields(content)) return false;
    }
    return true;
  } catch {
    return false;
  }
}

/** Groups a part that is only a tag and a length with the parts that it announces. */
function* withContent(
  parts: readonly Uint8Array[],
): Generator<{ part: Uint8Array; content: Uint8Array[] | null }> {
  for (let at = 0; at < parts.length;) {
    const part = parts[at++]!;
    const first = at;
    let left = announcedBytes(part);
    while (left > 0 && at < parts.length) left -= parts[at++]!.length;
    if (left !== 0) throw new RangeError('a field does not end with a part');
    yield { part, content: at > first ? parts.slice(first, at) : null };
  }
}

/** 0 unless it is the start of a length-delimited field, without any of its content. */
function announcedBytes(part: Uint8Array): number {
  const reader = new WireReader(part);
  if (!reader.more || (reader.tag('response') & 7) !== 2) return 0;
  const bytes = reader.int64();
  return reader.more ? 0 : bytes;
}

function viaCodec(bytes: Uint8Array, { typeName, codec }: MessageSchema): string {
  return JSON.stringify(messageToJson(typeName, codec.decode(bytes), 'proto3'));
}

/** Builds the text of one JSON object: commas, names and list brackets. */
class ObjectText {
  #text = '{';
  #lastWritten: FieldSchema | null = null;
  #minIndex = 0;

  get length(): number {
    return this.#text.length;
  }

  /** Reads a tag. Returns null if the field is unknown, out of order, packed or of the wrong wire type. */
  nextField(reader: WireReader, schema: MessageSchema): FieldSchema | null {
    const tag = reader.tag(schema.typeName);
    const field = schema.byNumber.get(Math.floor(tag / 8));
    if (field === undefined || field.index < this.#minIndex) return null;
    this.#minIndex = field.label === 'single' ? field.index + 1 : field.index;
    const isDelimited = field.schema !== null || field.type === 'bytes' || field.type === 'string';
    return (tag & 7) === (isDelimited ? 2 : 0) ? field : null;
  }

  add(field: FieldSchema, value: string | null): void {
    if (value === null) return;
    const last = this.#lastWritten;
    this.#lastWritten = field;
    if (last !== null) this.#text += last !== field && last.label === 'repeated' ? '],' : ',';
    if (last !== field) this.#text += field.label === 'repeated' ? `"${field.name}":[` : `"${field.name}":`;
    this.#text += value;
  }

  /** Continues the last value. */
  append(text: string): void {
    this.#text += text;
  }

  take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }

  finish(): string {
    return this.#text + (this.#lastWritten?.label === 'repeated' ? ']}' : '}');
  }
}

class Transcoder {
  readonly reader: WireReader;
  readonly #bytes: Buffer;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.reader = new WireReader(this.#bytes);
  }

  /** Converts everything up to the reader's limit. */
  message(schema: MessageSchema, depthLeft: number): string {
    if (depthLeft === 0) throw new RangeError('a response is nested too deeply');
    const { reader } = this;
    const start = reader.position;
    const text = new ObjectText();
    while (reader.more) {
      const field = text.nextField(reader, schema);
      if (field === null) {
        reader.position = reader.limit;
        return viaCodec(this.#bytes.subarray(start, reader.limit), schema);
      }
      text.add(field, this.value(field, depthLeft));
    }
    return text.finish();
  }

  /** Converts the value after a tag. Returns null for a zero value that JSON omits. */
  value(field: FieldSchema, depthLeft: number): string | null {
    const { reader } = this;
    const { type, schema } = field;
    if (schema !== null) {
      const outer = reader.enter();
      const text = this.message(schema, depthLeft - 1);
      reader.leave(outer);
      return text;
    }
    const start = reader.position;
    const number = type === 'bytes' || type === 'string' ? reader.length() : reader.int64();
    if (number === 0 && field.label === 'single' && field.oneof === null) return null;
    if (type === 'bytes') return `"${this.string('base64', number)}"`;
    if (type === 'string') return JSON.stringify(this.string('utf8', number));
    if (type === 'bool') return String(number !== 0);
    if (type !== 'int64' && type !== 'uint64') return JSON.stringify(field.enumNames?.get(number) ?? number);
    if (number >= 0 && number < Number.MAX_SAFE_INTEGER) return `"${number}"`;
    reader.position = start;
    return `"${type === 'int64' ? reader.int64Exact() : reader.uint64Exact()}"`;
  }

  /** Converts the next `length` bytes. */
  string(encoding: BufferEncoding, length: number): string {
    const start = this.reader.position;
    this.reader.position += length;
    return this.#bytes.toString(encoding, start, start + length);
  }
}
