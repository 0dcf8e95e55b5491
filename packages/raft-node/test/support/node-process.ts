/** A program for `processes.long.test.ts`: one node, which its parent calls over IPC. */
import { FileStorage, GrpcTransport, startRaftNode } from '@quorate/raft-node';
import { codec, Registers } from './registers.ts';

const { id, address, peers, dir } = await new Promise((resolve) => {
  process.once('message', resolve);
  process.send('waiting');
});

let cutOff: string[] = [];
const transport = new GrpcTransport({ listen: address });
const [send, sendStream] = [transport.send.bind(transport), transport.sendStream.bind(transport)];
transport.send = (to, parts) => void (cutOff.includes(to) || send(to, parts));
transport.sendStream = (to, ...rest) =>
  cutOff.includes(to) ? Promise.reject(new Error('cut off')) : sendStream(to, ...rest);

const machine = new Registers();
const node = await startRaftNode({
  ...{ id, peers, machine, codec, transport, storage: new FileStorage(dir, { segmentBytes: 16_384 }) },
  ...{ electionTimeoutMs: 300, snapshotAfterBytes: 2_000, requestTimeoutMs: 60_000 },
});

const methods = {
  swap: (command) => node.propose(command),
  get: (key) => node.read(() => machine.get(key)),
  dump: () => node.read(() => machine.values),
  status: () => node.status(),
  addMember: (peer) => node.addMember(peer),
  removeMember: (other) => node.removeMember(other),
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
