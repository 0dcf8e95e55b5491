/**
 * The spans and metrics under OpenTelemetry's SDK. `tests/docs/tracing-docs.slow.test.ts` has the members'
 * part.
 */
import { context, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { MeterProvider, MetricReader } from '@opentelemetry/sdk-metrics';
import { ParentBasedSampler, SamplingDecision, TracerProvider } from '@opentelemetry/sdk-trace';
import * as conventions from '@opentelemetry/semantic-conventions/incubating';
import { Queue } from '@quorate/client/recipes';
import { startTestCluster } from '@quorate/testing/test-cluster';
import { expect, onTestFinished, test } from 'vitest';
import { observeQueues, otelTracer } from '../src/otel.ts';

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
const RUN = 'quoratepb.Recipes/Run';

/** A trace is sampled unless its first span is named `unsampled`. */
async function start() {
  const spans = [];
  const root = {
    shouldSample: (_context, _id, name) => ({
      decision: name === 'unsampled' ? SamplingDecision.NOT_RECORD : SamplingDecision.RECORD_AND_SAMPLED,
    }),
  };
  const provider = new TracerProvider({
    sampler: new ParentBasedSampler({ root }),
    spanProcessors: [{ onStart() {}, onEnd: (span) => spans.push(span) }],
  });
  const cluster = await startTestCluster();
  await cluster.clock.advance(10_000);
  onTestFinished(async () => {
    await cluster.stop();
    const names = spans.flatMap(({ attributes }) => Object.keys(attributes));
    const known = new Set(Object.values(conventions));
    expect(names.filter((name) => !known.has(name) && !name.startsWith('quorate.'))).toEqual([]);
  });
  const pathOf = (span) => {
    const parent = spans.find((each) => each.spanContext().spanId === span.parentSpanContext?.spanId);
    return parent === undefined ? span.name : `${pathOf(parent)} > ${span.name}`;
  };
  return {
    cluster,
    client: cluster.connect({ tracer: otelTracer(provider) }),
    within: (name, work) =>
      provider.getTracer('test').startActiveSpan(name, (span) => work().finally(() => span.end())),
    paths: () => spans.map(pathOf).sort(),
    find: (path) => spans.find((span) => pathOf(span) === path),
  };
}

test('a call has a span only within another, and that says how it failed', async () => {
  const { client, within, paths, find } = await start();
  await client.kv.put('secret', 'secret');
  await within('unsampled', () => client.kv.get('secret'));
  await within('request', () => expect(client.kv.get('secret', { revision: 99 })).rejects.toThrow());
  expect(paths()).toEqual(['request', 'request > etcdserverpb.KV/Range']);
  const { status, attributes } = find('request > etcdserverpb.KV/Range');
  expect(status.code).toBe(SpanStatusCode.ERROR);
  expect(attributes).toEqual({
    'rpc.system.name': 'grpc',
    'rpc.method': 'etcdserverpb.KV/Range',
    'rpc.response.status_code': 'OUT_OF_RANGE',
    'error.type': 'FUTURE_REVISION',
  });
});

test.each([
  ['rate limit api', (client) => () => client.rateLimiter('api', { limit: 9, perMs: 1e6 }).take()],
  [
    'send mail',
    (client, mail = new Queue(client, 'mail')) =>
      () =>
        mail.push('hello'),
  ],
])('calls that share a write each have the span "%s"', async (name, callOf) => {
  const { client, within, paths, find } = await start();
  const call = callOf(client);
  await Promise.all(['unsampled', 'a', 'b'].map((caller) => within(caller, call)));
  expect(paths()).toEqual([
    'a',
    `a > ${name}`,
    `a > ${name} > batch`,
    `a > ${name} > batch > ${RUN}`,
    'b',
    `b > ${name}`,
  ]);
  const linked = find(`a > ${name} > batch`).links.map((link) => link.context.spanId);
  expect(linked).toEqual([find(`b > ${name}`).spanContext().spanId]);
});

test("each attempt of a job is in its push's trace, and follows its sampling", async () => {
  const { cluster, client, within, paths, find } = await start();
  const mail = new Queue(client, 'mail');
  await within('request', () => mail.push('fails once'));
  await within('unsampled', () => mail.push('quiet'));
  await new Queue(cluster.client, 'mail').push('untraced');
  const stopping = new AbortController();
  let runs = 0;
  const handle = async () => {
    if (++runs === 1) throw new RangeError('no address');
    if (runs === 4) stopping.abort();
  };
  await mail.consume(handle, { signal: stopping.signal, backoff: () => 0, onError() {} });
  const attempt = 'request > send mail > process mail';
  expect(paths().filter((path) => path.endsWith('process mail'))).toEqual(['process mail', attempt, attempt]);
  expect(find(attempt).attributes).toMatchObject({ 'quorate.attempt': 1, 'error.type': 'RangeError' });
});

test('the wait for a lock or a permit ends before its function runs', async () => {
  const { client, within, find } = await start();
  await within('request', async () => {
    await client.withLock('order-7', () => expect(find('wait for lock')).toBeDefined());
    await client.withPermit('exports', 2, () => client.kv.get('key'));
  });
  expect(find('request > wait for lock').attributes).toEqual({ 'quorate.name': 'order-7' });
  expect(find('request > wait for permit').attributes).toEqual({ 'quorate.name': 'exports' });
  expect(find('request > etcdserverpb.KV/Range')).toBeDefined();
});

test('each tick begins a trace', async () => {
  const { cluster, client, within, find } = await start();
  const stopping = new AbortController();
  const tick = async () => {
    await client.kv.get('key');
    stopping.abort();
  };
  const running = within('start', () =>
    client.schedule('report', '* * * * *', tick, { signal: stopping.signal }),
  );
  while (!stopping.signal.aborted) await cluster.clock.advance(60_000);
  await running;
  expect(find('tick report > etcdserverpb.KV/Range')).toBeDefined();
  expect(find('tick report').attributes['quorate.due_at']).toMatch(/:00\.000Z$/);
  expect(trace.getActiveSpan()).toBeUndefined();
});

test('a queue reports its depth and the age of its oldest job, beside one that cannot be read', async () => {
  const { cluster, client } = await start();
  const reader = new (class extends MetricReader {})();
  const [mail, closed] = [new Queue(client, 'mail'), cluster.connect()];
  using _observed = observeQueues(
    [new Queue(closed, 'lost'), mail],
    new MeterProvider({ readers: [reader] }),
  );
  closed.close();
  await mail.pushMany(['a', 'b']);
  await cluster.clock.advance(10 * 3_600_000);
  await mail.push('c', { delayMs: 3_600_000 });
  const { resourceMetrics, errors } = await reader.collect();
  const [depth, age] = resourceMetrics.scopeMetrics[0].metrics.map(({ dataPoints }) => dataPoints);
  const byState = Object.fromEntries(
    depth.map(({ attributes, value }) => [attributes['quorate.state'], value]),
  );
  expect(byState).toEqual({ ready: 2, delayed: 1, delivered: 0, dead: 0 });
  expect(age.map(({ value }) => Math.round(value / 3_600))).toEqual([10]);
  expect(errors).toMatchObject([{ code: 'CLOSED' }]);
});
