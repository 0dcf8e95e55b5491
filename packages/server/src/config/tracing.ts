/** The flags of distributed tracing. */
import { ConfigError } from './errors.ts';
import type { Settings } from './settings.ts';
import { type EndpointUrl, parseTarget } from './urls.ts';

export interface TracingConfig {
  /** Receives OTLP over gRPC. */
  readonly collector: EndpointUrl;
  readonly serviceName: string;
  readonly instanceId: string;
  readonly samplesPerMillion: number;
}

/** Returns null if tracing is off. @throws ConfigError */
export function tracingConfig(settings: Settings): TracingConfig | null {
  if (!settings.bool('enable-distributed-tracing')) return null;
  const samplesPerMillion = settings.number('distributed-tracing-sampling-rate');
  if (samplesPerMillion < 0 || samplesPerMillion > 1_000_000) {
    throw new ConfigError('--distributed-tracing-sampling-rate must be from 0 to 1000000');
  }
  return {
    collector: parseTarget(
      'distributed-tracing-address',
      // gRPC's names for the two ways to look a host up.
      settings
        .string('distributed-tracing-address')
        .replace(/^(dns:(?=.*:)(\/\/\/)?(?!\/)|passthrough:\/\/\/)/, ''),
      'http',
    ),
    serviceName: settings.string('distributed-tracing-service-name'),
    instanceId: settings.string('distributed-tracing-instance-id') || settings.string('name'),
    samplesPerMillion,
  };
}
