/**
 * A program for the crash images: three nodes with folders below one root. A follower is cut off now and
 * then, so that it has to install snapshots. It prints each acknowledged value with the recording's size at
 * that time.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { FileStorage, MemoryNetwork, startRaftNode } from '@quorate/raft-node';
import { codec, Registers } from './registers.ts';

const peers = [1n, 2n, 3n].map((id) => ({ id, address: `${id}` }));

export async function startCluster(root: string) {
  const network = new MemoryNetwork();
  const members = [];
  for (const { id, address } of peers) {
    const machine = new Registers();
    const storage = new FileStorage(join(root, address), { segmentBytes: 8192 });
    const options = {
      transport: network.transport(address),
      electionTimeoutMs: 150,
      snapshotAfterBytes: 2_000,
    };
    members.push({
      address,
      machine,
      node: await startRaftNode({ id, peers, machine, codec, storage, ...options }),
    });
  }
  return { network, members };
}

if (import.meta.main) {
  const [root, logFile] = process.argv.slice(2);
  const { network, members } = await startCluster(root);
  let value = 0;
  for (let round = 0; round < 3; round++) {
    await members[0].node.read();
    const [writer, , absent] = members.toSorted((member) =>
      member.node.status().role === 'leader' ? -1 : 1,
    );
    network.partition([absent.address]);
    for (let count = 0; count < 15; count++) {
      await writer.node.propose({ key: 0, value: ++value, padding: 'x'.repeat(700) });
      console.log(value, statSync(logFile).size);
    }
    network.heal();
    await absent.node.read();
  }
  if (!members.some(({ machine }) => machine.restores > 0)) throw new Error('no snapshot was installed');
  for (const { node } of members) await node.stop();
}
