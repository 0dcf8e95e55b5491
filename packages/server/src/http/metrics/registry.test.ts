import { expect, test } from 'vitest';
import { MetricsRegistry } from './registry.ts';

const env = { afterPoll: setImmediate };

test('scrapes that arrive together share one rendering', async () => {
  let renderings = 0;
  const registry = new MetricsRegistry([{ collect: () => renderings++ }], env);
  await Promise.all([registry.text(), registry.text(), registry.text()]);
  expect(renderings).toBe(1);
  expect(await registry.text()).toContain('promhttp_metric_handler_requests_total{code="200"} 3\n');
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
  const scrapes = [registry.text()];
  await begun.promise;
  for (let turn = 0; turn < 3; turn++) {
    scrapes.push(registry.text());
    await new Promise(setImmediate);
  }
  slow.resolve();
  await Promise.all(scrapes);
  expect(renderings).toBe(2);
});
