import { expect, test } from 'vitest';
import { MetricsRegistry } from './registry.ts';
import type { MetricsSink } from './source.ts';

const env = { afterPoll: setImmediate };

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
