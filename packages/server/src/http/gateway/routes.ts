/** Every route of the gateway takes a POST whose body is the request message; `kv/put` also accepts PUT. */
import { gatewayPaths, type MethodDescriptor, methods } from '@quorate/proto';

export const PREFIX = '/v3';

export interface GatewayRoute {
  /** `/v3/kv/range`. */
  readonly path: string;
  readonly verbs: readonly ('POST' | 'PUT')[];
  readonly method: MethodDescriptor;
}

export const GATEWAY_ROUTES: readonly GatewayRoute[] = [...gatewayPaths].flatMap(([name, paths]) => {
  const method = methods.find(({ path }) => path === name);
  if (method === undefined) throw new Error('a gateway route names a method that does not exist');
  return paths.map((path) => ({
    path,
    verbs: path === `${PREFIX}/kv/put` ? (['POST', 'PUT'] as const) : (['POST'] as const),
    method,
  }));
});
