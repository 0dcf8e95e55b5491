/**
 * Measures what one change costs the registry's leader, and whether its health checks keep their interval.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect, op, prefix } from '@quorate/client';
import { type Registration, ServiceRegistry } from '@quorate/client/recipes';
import { processUsage, type ServerProcess, startQuorate } from '@quorate/testing';
import { type Course, sizesOf, table, timeMs, writeAll } from './support.ts';

export const REGISTRY_CHANGE_CASE = 'registry: one change';
export const REGISTRY_CHECKS_CASE = 'registry: checks keep their interval';

const USUAL_INSTANCES = 2_000;
const INSTANCES_PER_SERVICE = 20;
const CHANGES = 500;
const INTERVAL_MS = 5_000;
const PATIENCE_MS = 120_000;

export async function measureRegistryChanges(course: Course): Promise<string> {
  const rows = [];
  const changes = Math.ceil(CHANGES * course.scale);
  for (const instances of sizesOf(USUAL_INSTANCES, course)) {
    await using bed = await startRegistry(instances, { port: 80, ttlSec: 3_600 });
    const registry = new ServiceRegistry(bed.client);
    const session = { leaseId: (await bed.client.lease.grant(3_600)).id };
    const { header } = await bed.client.kv.range('any');
    const published = bed.client.watch('/quorate/services/s0/endpoints/i0', {
      startRevision: header.revision + 1,
    });
    const events = published[Symbol.asyncIterator]();
    const change = async (port: number): Promise<void> => {
      await registry.register({ name: 's0', id: 'i0', address: '127.0.0.1', port }, { session });
      await events.next();
    };
    let port = 1_000;
    const changeAll = async (): Promise<void> => {
      for (let i = 0; i < changes; i++) await change(port++);
    };
    // The first round warms the code up.
    await changeAll();
    const { cpuSec } = processUsage(bed.server.pid);
    const tookMs = await timeMs(changeAll);
    const cpuMs = 1_000 * (processUsage(bed.server.pid).cpuSec - cpuSec);
    rows.push([instances, cpuMs / changes, tookMs / changes]);
  }
  return table(
    [`${REGISTRY_CHANGE_CASE}: instances`, "the member's CPU, ms", 'until it is published, ms'],
    rows,
  );
}

export async function measureRegistryChecks(course: Course): Promise<string> {
  const rows = [];
  const intervalMs = Math.max(100, INTERVAL_MS * course.scale);
  for (const type of ['tcp', 'http'] as const) {
    for (const instances of sizesOf(USUAL_INSTANCES, course)) {
      await using target = await startTarget();
      await using bed = await startRegistry(instances, { port: target.port, check: { type, intervalMs } });
      const before = await sample(bed.server);
      await sleep(intervalMs);
      const after = await sample(bed.server);
      const tookSec = after.atSec - before.atSec;
      const probes = after.probes - before.probes;
      const cpuSec = after.cpuSec - before.cpuSec;
      const lagMs = (1_000 * (after.lagSec - before.lagSec)) / probes;
      const wanted = (1_000 * instances) / intervalMs;
      rows.push([type, instances, wanted, probes / tookSec, lagMs, (1e6 * cpuSec) / probes]);
    }
  }
  const head = ['instances', 'probes a second, due', 'done', 'mean lag, ms', 'CPU for one, µs'];
  return table([REGISTRY_CHECKS_CASE, ...head], rows);
}

async function sample({
  endpoint,
  pid,
}: ServerProcess): Promise<Record<'probes' | 'lagSec' | 'cpuSec' | 'atSec', number>> {
  const text = await (await fetch(`http://${endpoint}/metrics`)).text();
  const lag = (part: string): number =>
    Number(new RegExp(`^quorate_registry_check_lag_seconds_${part} (\\S+)`, 'm').exec(text)![1]);
  return {
    probes: lag('count'),
    lagSec: lag('sum'),
    cpuSec: processUsage(pid).cpuSec,
    atSec: performance.now() / 1_000,
  };
}

interface Bed extends AsyncDisposable {
  readonly server: ServerProcess;
  readonly client: Client;
}

/** Resolves once all instances are published. */
async function startRegistry(count: number, fields: Omit<Registration, 'name' | 'address'>): Promise<Bed> {
  await using stack = new AsyncDisposableStack();
  const flags = ['--enable-service-registry', '--health-check-allow=127.0.0.1/32', '--dns-services=*'];
  const server = stack.adopt(await startQuorate({ flags }), (started) => started.stop());
  const client = stack.use(connect({ endpoints: server.endpoint, callTimeoutMs: PATIENCE_MS }));
  await writeAll(client, count, (i) => {
    const name = `s${Math.floor(i / INSTANCES_PER_SERVICE)}`;
    const registration = { name, address: '127.0.0.1', ...fields };
    return op.put(`/quorate/services/${name}/instances/i${i}`, JSON.stringify(registration));
  });
  const deadlineMs = performance.now() + PATIENCE_MS;
  while ((await client.kv.count(prefix('/skydns/'))) < count) {
    if (performance.now() > deadlineMs) throw new Error('the instances were not published');
    await sleep(100);
  }
  const opened = stack.move();
  return { server, client, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

/** It resets each connection at its end, or those in TIME_WAIT would use up the machine's ports. */
async function startTarget(): Promise<{ readonly port: number } & AsyncDisposable> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => {}).on('end', () => socket.resetAndDestroy());
    socket.once('data', () => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'));
  });
  await once(server.listen({ port: 0, host: '127.0.0.1', backlog: 4_096 }), 'listening');
  const { port } = server.address() as AddressInfo;
  return { port, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}
