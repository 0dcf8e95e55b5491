import { expect, test } from 'vitest';
import type { DiscoveryConfig } from '../config/discovery.ts';
import { DiscoveryClient } from './discovery-client.ts';

test('a TLS file that cannot be used is named', () => {
  const ca = import.meta.filename;
  const config = { tlsFiles: { cert: '', key: '', ca } } as DiscoveryConfig;
  expect(() => new DiscoveryClient(config)).toThrow(`discovery: cannot load ${ca}: no PEM certificate found`);
});
