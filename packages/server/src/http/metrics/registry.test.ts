import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { MetricsSink } from '../../telemetry/metrics-source.ts';
import { MetricsRegistry } from './registry.ts';

const env = { afterPoll: setImmediate, monotonicMs: () => 0 };

test('scrapes that arrive together share one rendering', async () => {
  let renderings = 0;
  const registry = new MetricsRegistry([{ collect: () => renderings++ }], env);
  await Promise.all([registry.scrape(), registry.scrape(), registry.scrape()]);
  expect(renderings).toBe(1);
  expect(await registry.scrape().then(String)).toContain(
    'promhttp_metric_handler_requests_total{code="200"} 3\n',
  );
});

test('scrapes that arrive during a rendering share the next one, which sees what happened since', async () => {
  const begun = Promise.withResolvers<void>();
  const slow = Promise.withResolvers<void>();
  let renderings = 0;
  const prepare = () => {
    renderings++;
    begun.resolve();
    return slow.promise;
  };
  const registry = new MetricsRegistry([{ prepare, collect() {} }], env);
  const scrapes = [registry.scrape()];
  await begun.promise;
  for (let turn = 0; turn < 3; turn++) {
    scrapes.push(registry.scrape());
    await new Promise(setImmediate);
  }
  slow.resolve();
  await Promise.all(scrapes);
  expect(renderings).toBe(2);
});

test('scrapes that arrive together share one compression, and each gets its encoding', async () => {
  const registry = new MetricsRegistry([], env);
  const [text, first, second] = await Promise.all([
    registry.scrape(),
    registry.scrape('gzip'),
    registry.scrape('gzip'),
  ]);
  expect(second).toBe(first);
  expect(String(gunzipSync(first))).toBe(String(text));
});

test('a scrape has the sum of its own reports, and nothing of an earlier one', async () => {
  let consumers = ['a', 'b"', 'a'];
  const collect = (sink: MetricsSink) => {
    for (const consumer of consumers) sink.value('quorate_memory_bytes', 5, { consumer });
  };
  const registry = new MetricsRegistry([{ collect }], env);
  const scrape = async () => (await registry.scrape().then(String)).match(/(?<=^quorate_memory_bytes).*/gm);
  expect(await scrape()).toEqual(['{consumer="a"} 10', '{consumer="b\\""} 5']);
  consumers = ['a'];
  expect(await scrape()).toEqual(['{consumer="a"} 5']);
});

test('the lines of a scrape are those that a new registry would format', async () => {
  const consumer = fc.constantFrom('a', 'b\n', 'ü"');
  const reports = fc.array(fc.tuple(consumer, fc.constantFrom(0, 1, Number.NaN)), { maxLength: 3 });
  const linesOf = async (registry: MetricsRegistry) =>
    `${await registry.scrape()}`
      .split('\n')
      .filter((line) => !line.startsWith('promhttp_'))
      .sort();
  let reported: [string, number][] = [];
  const collect = (sink: MetricsSink) => {
    for (const [consumer, bytes] of reported) sink.value('quorate_memory_bytes', bytes, { consumer });
  };
  const registry = new MetricsRegistry([{ collect }], env);
  for (reported of await fc.sample(reports, { numRuns: 100, seed: 1 }))
    expect(await linesOf(registry)).toEqual(await linesOf(new MetricsRegistry([{ collect }], env)));
});

test('other work gets a turn between slow sources', async () => {
  let nowMs = 0;
  const seen: string[] = [];
  const collect = () => {
    nowMs += 10;
    seen.push('source');
    setImmediate(() => seen.push('other'));
  };
  await new MetricsRegistry([{ collect }, { collect }], { ...env, monotonicMs: () => nowMs }).scrape();
  expect(seen).toEqual(['source', 'other', 'source', 'other']);
});

test('a source that throws fails one scrape, and leaves nothing for the next', async () => {
  let scrapes = 0;
  const collect = (sink: MetricsSink) => {
    sink.value('quorate_leases', 5);
    if (++scrapes === 1) throw new Error('broken');
  };
  const registry = new MetricsRegistry([{ collect }], env);
  await expect(registry.scrape()).rejects.toThrow('broken');
  expect(`${await registry.scrape()}`).toContain('\nquorate_leases 5\n');
});

test('the bounds of buckets are spelled as in Go, since Prometheus 2 compares them as text', async () => {
  const bounds = [0.000025, 0.0001, 524_288, 1_000_000, 1_048_576];
  const histogram = { bounds, counts: [0, 0, 0, 0, 0, 0], sum: 0 };
  const collect = (sink: MetricsSink) => sink.histogram('etcd_debugging_lease_ttl_total', histogram);
  const text = String(await new MetricsRegistry([{ collect }], env).scrape());
  expect(text.match(/(?<=\{le=")[^"]+/g)).toEqual([
    '2.5e-05',
    '0.0001',
    '524288',
    '1e+06',
    '1.048576e+06',
    '+Inf',
  ]);
});
