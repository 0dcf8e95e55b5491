import { expect, test } from 'vitest';
import { nodeEnv } from '../../node/env.ts';
import { RefusalMetrics } from './refusals.ts';
import { MetricsRegistry } from './registry.ts';

test('refusals are counted by reason, and each reason is logged once a minute with what was held back', async () => {
  const lines: Record<string, unknown>[] = [];
  let nowMs = 1_000;
  const log = { log: (_level: string, _message: string, fields = {}) => void lines.push(fields) };
  const refusals = new RefusalMetrics({ ...nodeEnv(log), monotonicMs: () => nowMs });
  for (let count = 0; count < 5; count++) refusals.add({ peer: '10.0.0.1:7', reason: 'idleFrames' });
  refusals.add({ peer: '10.0.0.2:7', reason: 'protocol' });
  nowMs += 59_000;
  refusals.add({ peer: '10.0.0.3:7', reason: 'idleFrames' });
  nowMs += 1_000;
  refusals.add({ peer: '10.0.0.4:7', reason: 'idleFrames' });
  expect(lines).toEqual([
    { 'remote-address': '10.0.0.1:7', reason: 'idleFrames', total: 1 },
    { 'remote-address': '10.0.0.2:7', reason: 'protocol', total: 1 },
    { 'remote-address': '10.0.0.4:7', reason: 'idleFrames', total: 7, 'held-back': 5 },
  ]);
  const text = await new MetricsRegistry([refusals], nodeEnv(log)).scrape().then(String);
  expect(text).toContain('quorate_grpc_refused_total{reason="idleFrames"} 7\n');
  expect(text).toContain('quorate_grpc_refused_total{reason="protocol"} 1\n');
});
