/**
 * One node of `@quorate/raft-node`, with its default settings:
 *
 *     node.ts ID FOLDER ADDRESS,ADDRESS,ADDRESS WARMUP_SECONDS SECONDS
 *
 * The one that becomes leader runs the proposers. It prints a line when the measurement begins, and a
 * `NodeResult` when it ends.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startRaftNode } from '@quorate/raft-node';

export interface NodeResult {
  readonly commits: number;
  readonly seconds: number;
  /** Those of the first proposer. */
  readonly latenciesMs: readonly number[];
}

const PROPOSERS = 256;
const COMMAND_BYTES = 256;

const [id = '', dir = '', addresses = '', warmupSec, seconds] = process.argv.slice(2);
let total = 0;
const node = await startRaftNode({
  id: BigInt(id),
  dir,
  peers: addresses.split(',').map((address, at) => ({ id: BigInt(at + 1), address })),
  machine: {
    apply: (command: Buffer): number => (total += command.length),
    snapshot: () => Buffer.from(String(total)),
    restore: (bytes: Buffer): number => (total = Number(String(bytes))),
  },
});
await new Promise<void>((resolve) => node.on('leader', (leader) => leader === BigInt(id) && resolve()));

let commits = 0;
let latenciesMs: number[] = [];

async function proposeForever(isTimed: boolean): Promise<void> {
  const command = Buffer.alloc(COMMAND_BYTES);
  for (;;) {
    const beganMs = isTimed ? performance.now() : 0;
    await node.propose(command);
    commits += 1;
    if (isTimed) latenciesMs.push(performance.now() - beganMs);
  }
}

for (let proposer = 0; proposer < PROPOSERS; proposer++) void proposeForever(proposer === 0);
await sleep(Number(warmupSec) * 1_000);
console.log('measuring');
commits = 0;
latenciesMs = [];
const beganMs = performance.now();
await sleep(Number(seconds) * 1_000);
const result: NodeResult = { commits, seconds: (performance.now() - beganMs) / 1_000, latenciesMs };
console.log(JSON.stringify(result));
