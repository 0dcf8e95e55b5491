/** Folders and ports for nodes that use the real disk and network. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stablePorts } from '@quorate/testing';
import { onTestFinished } from 'vitest';

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'raft-node-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export async function loopbackPeers(count: number) {
  return (await stablePorts(count)).map((port, at) => ({ id: BigInt(at + 1), address: `127.0.0.1:${port}` }));
}
