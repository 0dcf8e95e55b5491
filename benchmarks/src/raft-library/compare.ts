/** `@quorate/raft-node` beside dragonboat and hashicorp/raft, in turns, each as three processes. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { spawnBound, stablePorts } from '@quorate/testing';
import { buildGo } from '../../../tests/support/go.ts';
import { type Figures, median, medianFigures } from '../figures.ts';
import { startUsage } from '../process-figures.ts';
import { count, ms, one, ratio, table } from '../report.ts';
import type { NodeResult } from './node.ts';

export const RAFT_LIBRARY_CASE = 'raft library: 256 bytes, 256 proposers, three processes';

const RIVALS = [
  { name: 'dragonboat v4', module: 'benchmarks/dragonboat', flags: [] },
  { name: 'dragonboat v4, Tan', module: 'benchmarks/dragonboat', flags: ['-tan'] },
  { name: 'hashicorp/raft, raft-wal', module: 'benchmarks/hashicorp-raft', flags: [] },
];

export interface Course {
  readonly repeats: number;
  readonly seconds: number;
  readonly warmupSec: number;
  readonly dataDirectory: string;
  /** Whether to build and run the other libraries too. */
  readonly hasRival: boolean;
}

/** Returns the table. */
export async function compareRaftLibraries(course: Course): Promise<string> {
  const ours = [process.execPath, '--conditions=@quorate/source', join(import.meta.dirname, 'node.ts')];
  const libraries = [{ name: '@quorate/raft-node', command: ours, runs: [] as Figures[] }];
  for (const { name, module, flags } of course.hasRival ? RIVALS : []) {
    const built = await buildGo({ module, programs: { node: '.' } });
    if (built !== null) libraries.push({ name, command: [join(built, 'node'), ...flags], runs: [] });
  }
  for (let repeat = 1; repeat <= course.repeats; repeat++) {
    for (const { name, command, runs } of libraries) {
      const figures = await measure(command, course);
      runs.push(figures);
      console.error(`${name} (${repeat}): ${count(figures.perSec)} a second, ${one(figures.serverCpuUs)} us`);
    }
  }
  const medians = libraries.map(({ runs }) => medianFigures(runs));
  const own = medians[0]!;
  const rows = medians.map((figures, at) => [
    at === 0 ? RAFT_LIBRARY_CASE : '',
    libraries[at]!.name,
    count(figures.perSec),
    ms(figures.p50Ms),
    one(figures.serverCpuUs),
    at === 0 ? '' : `${ratio(own.perSec, figures.perSec)}, ${ratio(own.serverCpuUs, figures.serverCpuUs)}`,
  ]);
  return table(['case', 'library', 'commits a second', 'p50 ms', 'CPU us', 'our rate, CPU against it'], rows);
}

async function measure([program, ...words]: readonly string[], course: Course): Promise<Figures> {
  const folder = mkdtempSync(join(course.dataDirectory, 'bench-raft-'));
  const addresses = (await stablePorts(3)).map((port) => `127.0.0.1:${port}`).join();
  const children = ['1', '2', '3'].map((id) => {
    const own = [id, join(folder, id), addresses, String(course.warmupSec), String(course.seconds)];
    return spawnBound(program!, [...words, ...own], { stdio: ['ignore', 'pipe', 'inherit'] });
  });
  const exits = children.map((child) => once(child, 'exit'));
  const pids = children.map(({ pid }) => pid!);
  const follow = async (input: NodeJS.ReadableStream): Promise<Figures> => {
    let endUsage: ReturnType<typeof startUsage> | undefined;
    for await (const line of createInterface({ input })) {
      if (endUsage === undefined) {
        endUsage = startUsage(pids, folder);
        continue;
      }
      const { commits, seconds, latenciesMs } = JSON.parse(line) as NodeResult;
      const serverCpuUs = (endUsage().serverCpuSec * 1e6) / commits;
      return { perSec: commits / seconds, p50Ms: median(latenciesMs), serverCpuUs };
    }
    throw new Error(`a node of ${program} has ended during the run`);
  };
  try {
    return await Promise.race(children.map(({ stdout }) => follow(stdout)));
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(exits);
    rmSync(folder, { recursive: true, force: true });
  }
}
