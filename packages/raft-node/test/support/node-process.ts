/** One node, which its parent calls over IPC. Without `version`, it also runs on the first release. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FileStorage, GrpcTransport, startRaftNode } from '@quorate/raft-node';
import { codec, Registers } from './registers.ts';

const { id, address, peers, clusterName, dir, version, hasDigest } = await new Promise((resolve) => {
  process.once('message', resolve);
  process.send('waiting');
});

let cutOff: string[] = [];
const transport = new GrpcTransport({ listen: address });
const [send, sendStream] = [transport.send.bind(transport), transport.sendStream.bind(transport)];
transport.send = (to, parts) => void (cutOff.includes(to) || send(to, parts));
transport.sendStream = (to, ...rest) =>
  cutOff.includes(to) ? Promise.reject(new Error('cut off')) : sendStream(to, ...rest);

const machine = version ? new (await import('./operated.ts')).OperatedRegisters(version) : new Registers();
let digests = 0;
if (hasDigest) machine.digest = () => ++digests && JSON.stringify(machine.values);
const node = await startRaftNode({
  ...{ id, peers, machine, codec, transport, storage: new FileStorage(dir, { segmentBytes: 16_384 }) },
  ...{ electionTimeoutMs: 300, snapshotAfterBytes: 2_000, requestTimeoutMs: 60_000, clusterName },
  ...(version && { maxBacklogBytes: 500 }),
}).catch((error) => {
  // A node of a replaced cluster may be told to stop before it has replayed its log.
  if (error.code !== 'REMOVED') throw error;
  return { status: () => ({ role: 'stopped' }) };
});

const methods = {
  swap: (command) => node.propose(command),
  get: (key) => node.read(() => machine.get(key)),
  dump: () => node.read(() => machine.values),
  status: () => node.status(),
  addMember: (peer) => node.addMember(peer),
  removeMember: (other) => node.removeMember(other),
  lead: () => node.transferLeadership(id).then(() => true),
  digests: () => digests,
  slowDown(ms) {
    machine.delay = ms === 0 ? null : () => sleep(ms);
  },
  cutOff: (addresses) => (cutOff = addresses),
};
process.on('message', async ({ call, method, argument }) => {
  try {
    process.send({ call, value: await methods[method](argument) });
  } catch ({ code, message }) {
    process.send({ call, error: { code, message } });
  }
});
process.send('started');
