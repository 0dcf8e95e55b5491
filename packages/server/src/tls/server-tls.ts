/**
 * The two TLS endpoints of a server. One that does not use TLS never loads the code. Read next:
 * `endpoint.ts`.
 */
import type { TlsConfig, TlsScope } from '../config/tls.ts';
import type { MetricsSource } from '../telemetry/metrics-source.ts';
import type { TlsEndpoint, TlsEndpointOptions } from './endpoint.ts';

export interface ServerTls extends MetricsSource {
  readonly client: TlsEndpoint | null;
  readonly peer: TlsEndpoint | null;
  close(): void;
}

/** @throws ConfigError when a file is missing or unusable; nothing is left open then */
export async function openServerTls(
  configs: Readonly<Record<TlsScope, TlsConfig | null>>,
  options: TlsEndpointOptions,
): Promise<ServerTls> {
  const open = async (config: TlsConfig | null): Promise<TlsEndpoint | null> =>
    config === null ? null : (await import('./endpoint.ts')).openTlsEndpoint(config, options);
  const client = await open(configs.client);
  const peer = await open(configs.peer).catch((error: unknown) => {
    client?.close();
    throw error;
  });
  return {
    client,
    peer,
    collect(sink) {
      client?.collect(sink);
      peer?.collect(sink);
    },
    close() {
      client?.close();
      peer?.close();
    },
  };
}
