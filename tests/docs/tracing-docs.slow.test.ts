/** The page on tracing runs as it is printed, with a real member and an OTLP receiver. Needs a build. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { fields, startCollector } from '../../apps/quorate/test/support/otlp-collector.ts';
import { adaptersProject } from '../support/adapters-project.ts';

const END = 'await sdk.shutdown(); client.close();';
const WORKER = `
const stopping = new AbortController();
await mail.consume(() => stopping.abort(), { signal: stopping.signal });`;

test('one trace has a request, its push, the steps of the member and the job in another process', async () => {
  const collector = await startCollector();
  const flags = ['--enable-distributed-tracing', `--distributed-tracing-address=${collector.address}`];
  const server = await startQuorate({ flags });
  onTestFinished(() => server.stop());
  const page = readFileSync(join(import.meta.dirname, '../../docs/client/tracing.md'), 'utf8');
  const code = /^```ts\n(.*?)\n^```/ms.exec(page)![1]!.replace('127.0.0.1:2379', server.endpoint);
  const lines = code.split('\n');
  expect(lines.length).toBeLessThanOrEqual(10);

  const [setup, push] = [lines.slice(0, -1).join('\n'), lines.at(-1)];
  const request = `
    import { trace } from '@opentelemetry/api';
    await trace.getTracer('app').startActiveSpan('POST /orders', async (span) => { ${push} span.end(); });`;
  const programs = { 'app.mts': setup + request, 'worker.mts': setup + WORKER, 'page.mts': code };
  const project = adaptersProject();
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(project.path, name), text + END);
  expect(project.complaints(Object.keys(programs))).toEqual([]);
  const env = {
    ...process.env,
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://${collector.address}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_NODE_RESOURCE_DETECTORS: 'env',
    OTEL_LOGS_EXPORTER: 'none',
  };
  for (const name of Object.keys(programs))
    await promisify(execFile)(process.execPath, [name], { cwd: project.path, env, timeout: 120_000 });

  const paths = () => {
    const spans = collector.spans();
    const pathOf = ({ name, trace, parent }): string => {
      const above = spans.find((span) => span.id === parent && span.trace === trace);
      return above === undefined ? name : `${pathOf(above)} > ${name}`;
    };
    return spans.map(pathOf);
  };
  const call = 'send mail > batch > quoratepb.Recipes/Run > quoratepb.Recipes/Run';
  const expected = [`POST /orders > ${call} > commit`, 'POST /orders > send mail > process mail', call];
  await expect.poll(paths).toEqual(expect.arrayContaining(expected));
  const metrics = fields(collector.received('metrics'), 1, 2, 2, 1).map(String);
  expect(metrics).toEqual(expect.arrayContaining(['quorate.queue.depth', 'quorate.queue.oldest_job.age']));
});
