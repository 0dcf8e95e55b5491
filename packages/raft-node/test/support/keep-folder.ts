/**
 * Writes the sample folders of a release: `keep-folder.ts FOLDER`. Run a copy of it in that release's tree,
 * and pack the result into `../folders`. Node 4 has replaced node 3, and each node has a snapshot with log
 * after it.
 */
import { join } from 'node:path';
import { jsonCodec, MemoryNetwork, startRaftNode } from '@quorate/raft-node';

export const peers = [1n, 2n, 3n].map((id) => ({ id, address: `node-${id}` }));
export const ROWS = ['plain', 'line\u2028separator', 'é\n😀', 'through a follower', 'after the snapshot'];

if (import.meta.main) {
  const network = new MemoryNetwork();
  const start = (id: bigint) => {
    const rows = [];
    const machine = {
      apply: (row) => rows.push(row),
      *snapshot() {
        for (const row of rows) yield Buffer.from(`${JSON.stringify(row)}\n`);
      },
      restore: () => Promise.reject(new Error('no node falls that far behind')),
    };
    const place = { dir: join(process.argv[2], `${id}`), transport: network.transport(`node-${id}`) };
    return startRaftNode({ id, peers, machine, codec: jsonCodec(), ...place });
  };
  const [one, two, three, four] = await Promise.all([1n, 2n, 3n, 4n].map(start));
  await Promise.all(ROWS.slice(0, 3).map((row) => one.propose(row)));
  await one.addMember({ id: 4n, address: 'node-4' });
  await two.propose(ROWS[3]);
  for (const node of [one, two, four]) await node.read().then(() => node.snapshot());
  while (one.status().members.at(-1).role !== 'voter') await one.read();
  await one.removeMember(3n);
  await four.propose(ROWS[4]);
  for (const node of [one, two, four]) await node.read();
  for (const node of [one, two, three, four]) await node.stop();
}
