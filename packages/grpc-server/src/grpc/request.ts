/**
 * Interprets gRPC request headers (PROTOCOL-HTTP2.md, "Requests"), once per distinct header block. Error
 * messages match grpc-go's where clients might depend on them.
 */
import { type Handler, type HandlerTable, Status } from '../handler.ts';
import type { HeaderField } from '../hpack/header-field.ts';
import type { RequestHead } from '../http2/request-head.ts';
import { parseTimeout } from './deadline.ts';
import { isBase64, isBinaryName, RequestMetadata } from './metadata.ts';
import { trailersOnly } from './trailers.ts';

export interface GrpcRequest {
  readonly path: string;
  readonly handler: Handler;
  readonly metadata: RequestMetadata;
  /** Infinity when the caller set none. */
  readonly timeoutMs: number;
  /** The encoding of compressed request messages. */
  readonly encoding: 'identity' | 'gzip';
  /** Whether responses may be compressed: the client both uses and accepts gzip. */
  readonly replyGzip: boolean;
}

/** @returns the request, or the block of a trailers-only answer */
export function readGrpcRequest(head: RequestHead, handlers: HandlerTable): GrpcRequest | Buffer {
  if (head.method !== 'POST') {
    return trailersOnly(
      Status.INTERNAL,
      `Received a HEADERS frame with :method "${head.method}" which should be POST`,
      405,
    );
  }
  const handler = handlers.get(head.path);
  if (handler === undefined) return trailersOnly(Status.UNIMPLEMENTED, unknownPath(head.path, handlers));
  let timeoutMs = Number.POSITIVE_INFINITY;
  let encoding = 'identity';
  let acceptsGzip = false;
  for (const field of head.fields) {
    const { name } = field;
    if (isBinaryName(name)) {
      if (!listsBase64(field))
        return trailersOnly(Status.INTERNAL, `malformed binary metadata in header "${name}"`);
    } else if (name === 'grpc-timeout') {
      const parsed = parseTimeout(field.value);
      if (parsed === undefined) return trailersOnly(Status.INTERNAL, 'malformed grpc-timeout');
      timeoutMs = parsed;
    } else if (name === 'grpc-encoding') encoding = field.value;
    else if (name === 'grpc-accept-encoding') acceptsGzip ||= listsGzip(field);
  }
  if (encoding !== 'identity' && encoding !== 'gzip') {
    // "If a server receives a message compressed with an unsupported algorithm it MUST fail with
    // UNIMPLEMENTED and SHOULD add grpc-accept-encoding" (compression.md).
    const message = `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`;
    return trailersOnly(Status.UNIMPLEMENTED, message, 200, 'identity,gzip');
  }
  return {
    path: head.path,
    handler,
    metadata: new RequestMetadata(head.fields),
    timeoutMs,
    encoding,
    replyGzip: encoding === 'gzip' && acceptsGzip,
  };
}

// One byte of a header block can repeat a long field from the HPACK table, so these parse each field once.

function listsBase64(field: HeaderField): boolean {
  field.verdict ??= field.value.split(',').every((item) => isBase64(item.trim()));
  return field.verdict;
}

function listsGzip(field: HeaderField): boolean {
  field.verdict ??= field.value.split(',').some((item) => item.trim() === 'gzip');
  return field.verdict;
}

/** A path without its slash never reaches a handler (CVE-2026-33186). */
function unknownPath(path: string, handlers: HandlerTable): string {
  const slash = path.lastIndexOf('/');
  if (!path.startsWith('/') || slash <= 0) return `malformed method name: "${path}"`;
  const service = path.slice(1, slash);
  for (const known of handlers.keys()) {
    if (known.startsWith(`/${service}/`))
      return `unknown method ${path.slice(slash + 1)} for service ${service}`;
  }
  return `unknown service ${service}`;
}
