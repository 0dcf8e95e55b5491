/**
 * Reads the limits of Linux control groups. Those of the groups above, such as a systemd slice, apply too.
 */
import { readFileSync } from 'node:fs';

const MOUNT = '/sys/fs/cgroup';

type Read = (path: string) => string;

/** The kernel's totals: periods in which the group ran, and those in which it used up its quota. */
export interface Periods {
  readonly total: number;
  readonly throttled: number;
}

/** Those of the nearest group that has a quota, or null. It looks each time, since a process can be moved. */
export function readPeriods(read: Read = readOrEmpty): Periods | null {
  for (const folder of foldersOf('cpu', read)) {
    const stat = read(`${folder}/cpu.stat`);
    const total = Number(/^nr_periods (\d+)$/m.exec(stat)?.[1]);
    if (total > 0) return { total, throttled: Number(/^nr_throttled (\d+)$/m.exec(stat)?.[1] ?? 0) };
  }
  return null;
}

/**
 * The lowest limit, or a huge number if there is none. Groups above count only with version 2.
 * @param ownBytes Node's answer, which covers only the process's own group, and may be 0 for no limit
 */
export function readMemoryLimitBytes(
  ownBytes = process.constrainedMemory(),
  read: Read = readOrEmpty,
): number {
  const limits = foldersOf('memory', read).flatMap((folder) =>
    ['max', 'high'].map((name) => Number(read(`${folder}/memory.${name}`))),
  );
  return Math.min(...[ownBytes, ...limits].filter((bytes) => bytes > 0));
}

/**
 * The folders of this process's group and of those above it, nearest first. Some may be missing: a container
 * may be told its group's path on the host, and yet have that group mounted as the root.
 */
function foldersOf(controller: 'cpu' | 'memory', read: Read): string[] {
  const groups = read('/proc/self/cgroup');
  const v1 = new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(/.*)$`, 'm').exec(groups)?.[1];
  let group = v1 ?? /^0::(\/.*)$/m.exec(groups)?.[1];
  if (group === undefined) return [];
  const root = v1 === undefined ? MOUNT : `${MOUNT}/${controller}`;
  const folders: string[] = [];
  for (; group.length > 1; group = group.slice(0, group.lastIndexOf('/'))) folders.push(`${root}${group}`);
  return [...folders, root];
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
