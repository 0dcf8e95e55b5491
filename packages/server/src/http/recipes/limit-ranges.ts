/** A recipe may wait for minutes, so it takes a place in the limiter only while one of its ranges runs. */
import { type HandlerTable, Status, type UnaryCall, type UnaryHandler } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import type { ResponseMemoryLimiter } from '../gateway/memory-limiter.ts';

const { Range } = services['etcdserverpb.KV'];

/** The same handlers for a `LocalClient`, except that a range starts only when `limiter` has room. */
export function limitRanges(handlers: HandlerTable, limiter: ResponseMemoryLimiter): HandlerTable {
  const range = handlers.get(Range.path) as UnaryHandler;

  function serve(request: Uint8Array, call: UnaryCall, done: () => void): void {
    call.onCancel(done);
    if (call.cancelled) return;
    range.handle(request, {
      ...call,
      get cancelled() {
        return call.cancelled;
      },
      reply(response) {
        limiter.recordSize(response.length);
        call.reply(response);
        done();
      },
      fail(status, message) {
        call.fail(status, message);
        done();
      },
    });
  }

  return new Map(handlers).set(Range.path, {
    kind: 'unary',
    handle(request, call) {
      limiter
        .run(() => new Promise((done) => serve(request, call, done)), call)
        .catch((error: Error) => call.fail(Status.INTERNAL, error.message));
    },
  });
}
