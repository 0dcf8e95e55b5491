/** @quorate/client: a typed client for etcd-compatible servers. */

import { type Client, type ConnectTarget, connectWith } from './connect.ts';
import { grpcTransport } from './grpc/channel.ts';
import { returnRequire } from './unsafe/borrowed-require.ts';

export * from './api.ts';

returnRequire();

/**
 * A client for the endpoints given. Connections are made when first needed, so this does not fail when a
 * server is down; the first call does.
 */
export function connect(target: ConnectTarget): Client {
  return connectWith(grpcTransport, target);
}
