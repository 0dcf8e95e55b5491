/** @quorate/client: a typed client for etcd-compatible servers. */
import { returnRequire } from './borrowed-require.ts';
import { type Client, type ConnectTarget, connectWith } from './connect.ts';
import { grpcTransport } from './grpc/channel.ts';

export * from './api.ts';

returnRequire();

/**
 * A client for the endpoints given. Connections are made when first needed, so this does not fail when a
 * server is down; the first call does.
 */
export function connect(target: ConnectTarget): Client {
  return connectWith(grpcTransport, target);
}
