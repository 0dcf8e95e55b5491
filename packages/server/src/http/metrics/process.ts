/** Process metrics. Those read from `/proc` exist only on Linux. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { mappedBytes } from '@quorate/mvcc';
import type { MetricsSink, MetricsSource } from '../../telemetry/metrics-source.ts';
import { probeDescriptors } from '../../tls/node/descriptor-reserve.ts';

/** @param startedMs wall clock when the process began */
export function processMetrics(startedMs: number): MetricsSource {
  return {
    collect(sink) {
      const { user, system } = process.cpuUsage();
      sink.value('process_cpu_seconds_total', (user + system) / 1e6);
      sink.value('process_start_time_seconds', startedMs / 1000);
      const resident = unlessUnknown(process.memoryUsage.rss);
      if (resident !== null) sink.value('process_resident_memory_bytes', resident);
      const status = readProc('status');
      const virtual = /^VmSize:\s+(\d+) kB$/m.exec(status)?.[1];
      if (virtual !== undefined) sink.value('process_virtual_memory_bytes', Number(virtual) * 1024);
      const space = /^Max address space\s+(\S+)/m.exec(readProc('limits'))?.[1];
      if (space !== undefined) sink.value('process_virtual_memory_max_bytes', Number(space) || 2 ** 64);
      collectNetwork(sink);
      collectRuntime(sink, status);
      const used = openFds();
      if (used !== null) {
        sink.value('process_open_fds', used);
        sink.value('os_fd_used', used);
      }
      const limit = fdLimit();
      if (limit !== null) {
        sink.value('process_max_fds', limit);
        sink.value('os_fd_limit', limit);
      }
    },
  };
}

/** Totals of the network namespace, as Prometheus's Go client reports them. */
function collectNetwork(sink: MetricsSink): void {
  const [names = [], values = []] = (readProc('net/netstat').match(/^IpExt:.*/gm) ?? []).map((line) =>
    line.split(' '),
  );
  sink.value('process_network_receive_bytes_total', Number(values[names.indexOf('InOctets')] ?? 0));
  sink.value('process_network_transmit_bytes_total', Number(values[names.indexOf('OutOctets')] ?? 0));
}

/** @param status the text of `/proc/self/status` */
function collectRuntime(sink: MetricsSink, status: string): void {
  const v8 = process.getBuiltinModule('node:v8');
  const heap = v8.getHeapStatistics();
  sink.value('quorate_node_version', 1, { node_version: process.version });
  sink.value('quorate_heap_used_bytes', heap.used_heap_size);
  sink.value('quorate_heap_limit_bytes', heap.heap_size_limit);
  for (const { space_name: space, physical_space_size: bytes } of v8.getHeapSpaceStatistics())
    sink.value('quorate_heap_space_bytes', bytes, { space });
  sink.value('quorate_external_memory_bytes', heap.external_memory - mappedBytes());
  const anonymous = /^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1];
  if (anonymous !== undefined) sink.value('quorate_anonymous_memory_bytes', Number(anonymous) * 1024);
  sink.value('quorate_event_loop_busy_seconds_total', performance.eventLoopUtilization().active / 1000);
}

/** Node reads the resident size from `/proc`, and throws if that is missing or no descriptor is left. */
function unlessUnknown<T>(measure: () => T): T | null {
  try {
    return measure();
  } catch {
    return null;
  }
}

/** Node's figures without the store's map, or none if the system does not tell. */
export function memoryFigures(): Partial<NodeJS.MemoryUsage> {
  const memory = unlessUnknown(process.memoryUsage);
  return memory === null ? {} : { ...memory, external: memory.external - mappedBytes() };
}

/** The soft limit on open files, or null if unknown. */
export function fdLimit(): number | null {
  const limit = probeDescriptors()?.limit;
  return Number.isFinite(limit) ? limit! : null;
}

function openFds(): number | null {
  try {
    // Since Linux 6.2 the size is the count. A listing blocks for over a millisecond per 1,000 connections.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
  } catch {
    // No such folder on this system, or no descriptor left to open it with.
    return null;
  }
}

function readProc(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, 'utf8');
  } catch {
    return '';
  }
}
