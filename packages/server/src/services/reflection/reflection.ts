/**
 * Server reflection (v1 and v1alpha, which share their messages), for tools such as grpcurl. It exposes only
 * the API's descriptors, so it needs no access check.
 */
import { Status, type StreamCall, type StreamListener } from '@quorate/grpc-server';
import {
  fileContaining,
  fileDescriptor,
  fileWithDependencies,
  type Init,
  type ServerReflectionRequest,
  ServerReflectionResponse,
  serviceNames,
  services,
} from '@quorate/proto';
import type { Env } from '../../env.ts';
import { failStream } from '../streams.ts';
import type { Route } from '../unary.ts';

type Answer = Omit<Init<ServerReflectionResponse>, 'validHost' | 'originalRequest'>;

const PATHS = [
  services['grpc.reflection.v1.ServerReflection'].ServerReflectionInfo.path,
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo',
] as const;

/**
 * Anybody may ask, and an answer is up to 700 times its request. A cap on open streams would not bound that:
 * a stream that has ended keeps its unread answers.
 */
const MAX_ANSWERS_PER_SECOND = 1_000;

/** Counts the answers of all streams in the current second. */
class AnswerBudget {
  readonly #clock: Pick<Env, 'monotonicMs'>;
  #second = 0;
  #answers = 0;

  constructor(clock: Pick<Env, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Returns false if this second's answers are used up. */
  take(): boolean {
    const second = Math.floor(this.#clock.monotonicMs() / 1_000);
    this.#answers = second === this.#second ? this.#answers + 1 : 1;
    this.#second = second;
    return this.#answers <= MAX_ANSWERS_PER_SECOND;
  }
}

const notFound = (what: string): Answer => ({
  errorResponse: { errorCode: Status.NOT_FOUND, errorMessage: what },
});

function files(name: string | null, missing: string): Answer {
  if (name === null) return notFound(missing);
  return { fileDescriptorResponse: { fileDescriptorProto: fileWithDependencies(name) } };
}

function answer(request: ServerReflectionRequest): Answer {
  if (request.fileByFilename !== undefined) {
    const name = request.fileByFilename;
    return files(fileDescriptor(name) === null ? null : name, `File not found: ${name}`);
  }
  if (request.fileContainingSymbol !== undefined) {
    const symbol = request.fileContainingSymbol;
    return files(fileContaining(symbol), `Symbol not found: ${symbol}`);
  }
  // There are no extensions in proto3.
  if (request.fileContainingExtension !== undefined) return notFound('Extension not found');
  if (request.allExtensionNumbersOfType !== undefined) {
    const type = request.allExtensionNumbersOfType;
    if (fileContaining(type) === null) return notFound(`Type not found: ${type}`);
    return { allExtensionNumbersResponse: { baseTypeName: type, extensionNumber: [] } };
  }
  if (request.listServices !== undefined) {
    return { listServicesResponse: { service: serviceNames.map((name) => ({ name })) } };
  }
  return { errorResponse: { errorCode: Status.INVALID_ARGUMENT, errorMessage: 'the request asks nothing' } };
}

function open(call: StreamCall, budget: AnswerBudget): StreamListener {
  const { request: codec } = services['grpc.reflection.v1.ServerReflection'].ServerReflectionInfo;
  return {
    onMessage(message) {
      if (!budget.take()) {
        call.end(Status.RESOURCE_EXHAUSTED, 'too many reflection requests');
        return;
      }
      let request: ServerReflectionRequest;
      try {
        request = codec.decode(message);
      } catch (error) {
        failStream(call, error as Error);
        return;
      }
      const hasRoom = call.write(
        ServerReflectionResponse.encode({
          validHost: request.host,
          originalRequest: request,
          ...answer(request),
        }),
      );
      if (hasRoom) return;
      // Stop reading requests until the client reads its responses.
      call.pause();
      call.onDrain(() => call.resume());
    },
    onHalfClose: () => call.end(),
  };
}

export function reflectionHandlers(clock: Pick<Env, 'monotonicMs'>): Route[] {
  const budget = new AnswerBudget(clock);
  return PATHS.map((path) => [path, { kind: 'stream', open: (call) => open(call, budget) }]);
}
