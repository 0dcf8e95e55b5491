/** @quorate/client/web: the client for browsers and workers, over the JSON gateway. */
import { type Client, type ConnectTarget, connectWith } from './connect.ts';
import { gatewayTransport } from './web/channel.ts';

export * from './api.ts';

/**
 * A client for the endpoints given, which are URLs of members or of a proxy in front of them. A page of
 * another origin must be named in the members' `--cors`.
 */
export function connect(target: ConnectTarget): Client {
  return connectWith(gatewayTransport, target);
}
