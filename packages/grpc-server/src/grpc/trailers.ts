/**
 * Encodes gRPC response headers and trailers (PROTOCOL-HTTP2.md, "Responses").
 *
 * The blocks of a successful call are referred to by number (`hpack/recurring-blocks.ts`). Error blocks do
 * not use the dynamic table, so they are cached here for all connections.
 */
import { Status } from '../handler.ts';
import { encodeLiteral, type FieldPair } from '../hpack/encoder.ts';

/** Numbers of the recurring blocks; positions in `recurringFields`. */
export const Block = { HEAD: 0, OK: 1, GZIP_HEAD: 2 } as const;

const contentType: FieldPair = ['content-type', 'application/grpc'];

export const recurringFields: readonly (readonly FieldPair[])[] = [
  [[':status', '200'], contentType],
  // The message is optional, but grpc-go always sends it, and Erlang's eetcd waits for exactly these fields.
  [
    ['grpc-status', '0'],
    ['grpc-message', ''],
  ],
  [[':status', '200'], contentType, ['grpc-encoding', 'gzip']],
];

/**
 * PROTOCOL-HTTP2.md: "Percent-Encoded: 1*(Percent-Byte-Unencoded / Percent-Byte-Encoded)"; unencoded are
 * %x20-24 and %x26-7E.
 */
export function percentEncode(message: string): string {
  if (/^[\x20-\x24\x26-\x7e]*$/.test(message)) return message;
  let encoded = '';
  for (const byte of Buffer.from(message, 'utf8')) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isPlain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded;
}

/** Longest `grpc-message` sent, before encoding: clients refuse header lists that are too large. */
const MAX_MESSAGE_CHARACTERS = 2_048;
const MAX_CACHED_BLOCKS = 256;
const blockCache = new Map<string, Buffer>();

function cachedBlock(key: string, fields: () => FieldPair[]): Buffer {
  let block = blockCache.get(key);
  if (block === undefined) {
    block = encodeLiteral(fields());
    // Messages that contain values can fill the cache. Clearing it costs one encoding per common message.
    if (blockCache.size >= MAX_CACHED_BLOCKS) blockCache.clear();
    blockCache.set(key, block);
  }
  return block;
}

function statusFields(status: Status, message: string): FieldPair[] {
  return [
    ['grpc-status', String(status)],
    ['grpc-message', percentEncode(message.slice(0, MAX_MESSAGE_CHARACTERS))],
  ];
}

/** Response headers with custom metadata. */
export function headWith(isGzip: boolean, fields: readonly FieldPair[]): Buffer {
  return encodeLiteral([...recurringFields[isGzip ? Block.GZIP_HEAD : Block.HEAD]!, ...fields]);
}

/** Trailers with custom metadata. */
export function trailersWith(status: Status, message: string, fields: readonly FieldPair[]): Buffer {
  return encodeLiteral([...statusFields(status, message), ...fields]);
}

/** A Trailers-Only response with custom metadata. */
export function trailersOnlyWith(status: Status, message: string, fields: readonly FieldPair[]): Buffer {
  return encodeLiteral([[':status', '200'], contentType, ...statusFields(status, message), ...fields]);
}

/** The trailers, when headers have been sent. */
export function trailers(status: Status, message: string): Buffer | number {
  if (status === Status.OK && message === '') return Block.OK;
  return cachedBlock(`${status} ${message}`, () => statusFields(status, message));
}

/**
 * A Trailers-Only response, for a call that fails before its first message.
 * @param httpStatus not 200 where PROTOCOL-HTTP2.md requires it (405, 415)
 * @param acceptEncoding the supported encodings, if the request used another
 */
export function trailersOnly(status: Status, message: string, httpStatus = 200, acceptEncoding = ''): Buffer {
  return cachedBlock(`${httpStatus} ${acceptEncoding} ${status} ${message}`, () => {
    const fields: FieldPair[] = [
      [':status', String(httpStatus)],
      contentType,
      ...statusFields(status, message),
    ];
    if (acceptEncoding !== '') fields.push(['grpc-accept-encoding', acceptEncoding]);
    return fields;
  });
}
