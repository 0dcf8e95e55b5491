/** Streams for a program that passes on the messages of another client. */
import type { Init, MethodDescriptor } from '@quorate/proto';
import type { ClientError } from '../base/errors.ts';
import type { CallOptions } from '../base/options.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';

export interface ProxiedStream<Q> {
  send(request: Init<Q>): void;
  pause(): void;
  resume(): void;
  cancel(): void;
}

/**
 * Opens a call that streams both ways. It is not opened again after a failure: the other client does that.
 */
export async function proxyStream<Q, R>(
  client: RootKeyspace,
  method: MethodDescriptor<Q, R>,
  listener: { onMessage(response: R): void; onEnd(error: ClientError | null): void },
  options: CallOptions,
): Promise<ProxiedStream<Q>> {
  return client.rpc.openStream(method, await client.rpc.route(options), options, listener);
}
