import { expect, test, vi } from 'vitest';
import { PeerTraffic } from './traffic.ts';

test("one slow round trip stays below the 0.15 s of etcd's alert, and a slow link does not", () => {
  const traffic = new PeerTraffic();
  const observe = vi.spyOn(traffic.roundTrips, 'observe');
  for (const durationMs of [1, 1, 300]) traffic.observeRoundTrip(durationMs);
  expect(observe.mock.lastCall![0]).toBeLessThan(0.05);
  expect(traffic.latencyMs.summary().maximum).toBe(300);
  for (let count = 0; count < 5; count++) traffic.observeRoundTrip(300);
  expect(observe.mock.lastCall![0]).toBeGreaterThan(0.15);
});
