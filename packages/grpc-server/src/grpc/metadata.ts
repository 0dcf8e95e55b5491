/**
 * Request metadata, decoded on demand (PROTOCOL-HTTP2.md, "Custom-Metadata"). Values of `-bin` names are
 * comma-separated base64, with or without padding.
 */
import type { Metadata, ResponseFields } from '../handler.ts';
import type { FieldPair } from '../hpack/encoder.ts';
import type { HeaderField } from '../hpack/header-field.ts';
import { isFieldName, isFieldValue } from '../http2/request-head.ts';

/** Transport fields hidden from handlers. `user-agent` and `content-type` stay visible, as in grpc-go. */
const reserved = new Set([
  'te',
  'grpc-timeout',
  'grpc-encoding',
  'grpc-accept-encoding',
  'host',
  'content-length',
]);

export function isBinaryName(name: string): boolean {
  return name.endsWith('-bin');
}

/** Whether `text` is standard base64 with complete padding or none. */
export function isBase64(text: string): boolean {
  const unpadded = text.endsWith('==') ? text.slice(0, -2) : text.endsWith('=') ? text.slice(0, -1) : text;
  if (unpadded !== text && text.length % 4 !== 0) return false;
  return unpadded.length % 4 !== 1 && /^[A-Za-z0-9+/]*$/.test(unpadded);
}

export function decodeBinary(text: string): Uint8Array | undefined {
  return isBase64(text) ? new Uint8Array(Buffer.from(text, 'base64')) : undefined;
}

export class RequestMetadata implements Metadata {
  readonly #fields: readonly HeaderField[];

  constructor(fields: readonly HeaderField[]) {
    this.#fields = fields;
  }

  get(name: string): string | Uint8Array | undefined {
    for (const field of this.#fields) {
      if (field.name !== name) continue;
      if (reserved.has(name)) return undefined;
      if (!isBinaryName(name)) return field.value;
      const comma = field.value.indexOf(',');
      return decodeBinary(comma < 0 ? field.value : field.value.slice(0, comma).trim());
    }
    return undefined;
  }

  /** The fields that handlers can see, with binary values still encoded. */
  rawEntries(): [name: string, value: string][] {
    return this.#fields.filter(({ name }) => !reserved.has(name)).map(({ name, value }) => [name, value]);
  }

  /** Whether both have the same fields in the same order, apart from the values of hidden ones. */
  equals(other: RequestMetadata): boolean {
    if (other === this) return true;
    const theirs = other.#fields;
    return (
      theirs.length === this.#fields.length &&
      this.#fields.every(
        ({ name, value }, at) =>
          name === theirs[at]!.name && (value === theirs[at]!.value || reserved.has(name)),
      )
    );
  }

  *entries(): Iterable<readonly [name: string, value: string | Uint8Array]> {
    for (const { name, value } of this.#fields) {
      if (reserved.has(name)) continue;
      if (!isBinaryName(name)) yield [name, value];
      else for (const part of value.split(',')) yield [name, decodeBinary(part.trim())!];
    }
  }
}

/**
 * Response metadata as header fields.
 * @throws TypeError for what HTTP/2 cannot carry, and for names that mean something to the transport
 */
export function encodeFields(fields: ResponseFields): FieldPair[] {
  return fields.map(([name, value]) => {
    const text = typeof value === 'string' ? value : Buffer.from(value).toString('base64').replace(/=+$/, '');
    // The details of an error are the one field of gRPC's own that comes from the application.
    const isGrpc = name.startsWith('grpc-') && name !== 'grpc-status-details-bin';
    const isOurs = isGrpc || name === 'content-type' || reserved.has(name);
    if (
      isOurs ||
      name !== name.toLowerCase() ||
      !isFieldName(name) ||
      !/^[ -~]*$/.test(text) ||
      !isFieldValue(text)
    ) {
      throw new TypeError(`"${name}" cannot be response metadata`);
    }
    if (isBinaryName(name) !== (typeof value !== 'string')) {
      throw new TypeError(`"${name}": bytes belong to names that end in -bin, and only to them`);
    }
    return [name, text];
  });
}
