import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type CallContext, Status } from '@quorate/grpc-server';
import { expect, onTestFinished, test } from 'vitest';
import { parseTarget } from '../../config/urls.ts';
import { nodeEnv } from '../../node/env.ts';
import { startTraceExport } from './trace-export.ts';

const CALL = { path: '/etcdserverpb.KV/Put', peer: '', metadata: new Map() } as unknown as CallContext;
const STEPS = [{ name: 'handle', startMs: 0, endMs: 1 }] as const;

/** Exports to a collector that accepts connections and never answers. Each call has two spans. */
async function startStalled() {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const collector = parseTarget('', `127.0.0.1:${(server.address() as AddressInfo).port}`, 'http');
  const lines: string[] = [];
  const env = nodeEnv({ log: (_level, message, fields) => lines.push(`${message}: ${fields?.hint}`) });
  const traces = startTraceExport(
    { collector, serviceName: 's', instanceId: 'i', samplesPerMillion: 0 },
    env,
  );
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
    return traces.close();
  });
  return {
    sockets,
    lines,
    record(callCount: number) {
      for (let call = 0; call < callCount; call++) traces.tracing.record(CALL, Status.OK, STEPS);
    },
    dropped() {
      const counts: Record<string, number> = {};
      traces.collect({ value: (_name, count, labels) => (counts[labels!.reason!] = count), histogram() {} });
      return counts;
    },
  };
}

test('spans that are dropped are counted, with one warning for each reason', async () => {
  const { sockets, lines, record, dropped } = await startStalled();
  // 512 spans are being exported, and 2,048 wait.
  record(1280);
  expect(lines).toEqual([]);
  record(100);
  expect(dropped()).toEqual({ 'queue-full': 200, 'export-failed': 0 });
  expect(lines).toEqual([expect.stringContaining('traces were dropped: the collector does not keep up')]);

  await expect.poll(() => sockets.length).toBe(1);
  sockets[0]!.destroy();
  await expect.poll(() => sockets.length).toBe(2);
  record(256);
  expect(dropped()).toEqual({ 'queue-full': 200, 'export-failed': 512 });
  expect(lines).toHaveLength(2);
});

test('one export runs at a time, also after one has failed', async () => {
  const { sockets, record, dropped } = await startStalled();
  record(1280);
  await expect.poll(() => sockets.length).toBe(1);
  sockets[0]!.destroy();
  await expect.poll(() => sockets.length).toBe(2);
  // A second export would make room for these.
  record(257);
  expect(dropped()['queue-full']).toBe(2);
});
