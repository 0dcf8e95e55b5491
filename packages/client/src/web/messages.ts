/** Translates between encoded messages and the JSON of the gateway. */
import {
  GrpcStatus,
  gatewayPaths,
  type MethodDescriptor,
  messageFromJson,
  messageToJson,
  methods,
} from '@quorate/proto';
import { type ClientError, fromStatus, localError } from '../base/errors.ts';

export interface GatewayMethod extends MethodDescriptor {
  /** `/v3/kv/range` */
  readonly route: string;
}

const BY_PATH = new Map<string, GatewayMethod>(
  methods.flatMap((method) => {
    const route = gatewayPaths.get(method.path)?.[0];
    return route === undefined ? [] : [[method.path, { ...method, route }]];
  }),
);

/** Undefined if the gateway lacks it. */
export function gatewayMethod(path: string): GatewayMethod | undefined {
  return BY_PATH.get(path);
}

export function requestText({ request }: GatewayMethod, bytes: Uint8Array): string {
  return JSON.stringify(messageToJson(request.typeName, request.decode(bytes) as object, 'proto3'));
}

/** The body of a unary call's response. @throws ClientError BAD_RESPONSE */
export function responseBytes(method: GatewayMethod, text: string): Uint8Array {
  return checked(method, () => encode(method, JSON.parse(text)));
}

/** One line of a stream. @throws ClientError if it reports the stream's failure, or is malformed */
export function lineBytes(method: GatewayMethod, line: string): Uint8Array {
  const { result, error } = checked(method, () => ({ ...JSON.parse(line) }));
  if (error !== undefined) throw statusError(error) ?? localError('CONNECTION_LOST', line);
  return checked(method, () => encode(method, result));
}

/** The error for a response whose HTTP status is not 200. */
export function httpError(httpStatus: number, body: string): ClientError {
  try {
    const json = JSON.parse(body);
    // Streams wrap it, and etcd 3.5 repeats the message under that name.
    const error = statusError(typeof json.error === 'object' ? json.error : json);
    if (error) return error;
  } catch {
    // It is the page of a proxy, or a refusal in plain text.
  }
  const text = `HTTP ${httpStatus}: ${body.trim().slice(0, 200)}`;
  return fromStatus(httpStatus >= 500 ? GrpcStatus.UNAVAILABLE : GrpcStatus.FAILED_PRECONDITION, text);
}

/** In the streams of etcd 3.5, the code is named `grpc_code`. */
function statusError(
  status: { code?: unknown; grpc_code?: unknown; message?: unknown } | null,
): ClientError | undefined {
  const code = status?.code ?? status?.grpc_code;
  return typeof code === 'number' ? fromStatus(code, String(status?.message ?? '')) : undefined;
}

function encode({ response }: GatewayMethod, json: unknown): Uint8Array {
  return response.encode(messageFromJson(response.typeName, json));
}

function checked<T>({ response }: GatewayMethod, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw localError('BAD_RESPONSE', `the server's answer is no ${response.typeName}`, cause);
  }
}
