/** Times short commands of `ctl` as whole processes, in turns with an empty Node program and with etcdctl. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { findEtcd, startQuorate } from '@quorate/testing';
import { median } from './figures.ts';

export const CTL_START_CASE = 'ctl: start-up';

const CTL = fileURLToPath(new URL('../../packages/ctl/bin/quoratectl.mjs', import.meta.url));
const COMMANDS = ['put key value', 'get key', '--help'];
/** The first rounds fill the compile cache and the page cache, and do not count. */
const WARMUP_ROUNDS = 2;

/** @returns the table */
export async function compareCtlStart(rounds: number): Promise<string> {
  const etcdctl = findEtcd('etcdctl');
  const server = await startQuorate();
  const env = { ...process.env, ETCDCTL_ENDPOINTS: server.endpoint };
  const timeMs = (program: string, words: readonly string[]): number => {
    const startMs = performance.now();
    execFileSync(program, words, { env, stdio: 'ignore' });
    return performance.now() - startMs;
  };
  try {
    const rows = COMMANDS.map((command) => {
      const words = command.split(' ');
      const runs = Array.from({ length: WARMUP_ROUNDS + rounds }, () => [
        timeMs(process.execPath, [CTL, ...words]),
        timeMs(process.execPath, ['-e', '0']),
        etcdctl === null ? Number.NaN : timeMs(etcdctl, words),
      ]).slice(WARMUP_ROUNDS);
      const [ours, node, theirs] = [0, 1, 2].map((at) => median(runs.map((run) => run[at]!))) as [
        number,
        number,
        number,
      ];
      return `| ${command} | ${ours.toFixed(0)} | ${node.toFixed(0)} | ${(ours / node).toFixed(2)}x | ${theirs.toFixed(0)} |`;
    });
    return [
      '| command | ctl, ms | `node -e 0`, ms | ratio | etcdctl, ms |',
      '|---|---:|---:|---:|---:|',
      ...rows,
    ].join('\n');
  } finally {
    await server.stop();
  }
}
