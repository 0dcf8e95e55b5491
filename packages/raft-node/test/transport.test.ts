/** The gRPC transport by itself. */
import { GrpcTransport } from '@quorate/raft-node';
import { TestCertificate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { loopbackPeers, temporaryFolder } from './support/real.ts';

async function listening({ onStream = async (_head, _content) => {}, tls = undefined } = {}) {
  const [{ address }] = await loopbackPeers(1);
  const transport = new GrpcTransport({ listen: address, tls });
  const [packets, losses] = [[], []];
  await transport.listen({
    onPacket: (packet) => packets.push(String(Buffer.from(packet))),
    onUnreachable: (_, error) => losses.push(error.message),
    onStream,
  });
  onTestFinished(() => transport.close());
  return { address, transport, packets, losses };
}

const HEAD = Buffer.from('head');

test('a stream goes at the pace of its receiver', async () => {
  const chunk = Buffer.alloc(256 * 1024);
  let [sent, received, lead] = [0, 0, 0];
  async function* content() {
    for (; sent < 200; sent++) yield chunk;
  }
  const receiver = await listening({
    async onStream(_, chunks) {
      for await (const _ of chunks) {
        lead = Math.max(lead, sent - ++received);
        if (received === 1) await new Promise((resolve) => setTimeout(resolve, 300));
      }
    },
  });
  await (await listening()).transport.sendStream(receiver.address, HEAD, content());
  expect(received).toBe(200);
  expect(lead).toBeLessThan(64);
});

test('a stream that breaks off, or is refused, fails at both ends', async () => {
  const reading = Promise.withResolvers();
  const read = Promise.withResolvers();
  const receiver = await listening({
    async onStream(head, chunks) {
      if (head.length === 1) throw new Error('not wanted');
      reading.resolve();
      await Array.fromAsync(chunks).then(read.resolve, read.resolve);
    },
  });
  async function* content(isBroken) {
    yield HEAD;
    await reading.promise;
    if (isBroken) throw new Error('the disk has failed');
  }
  const { transport } = await listening();
  await expect(transport.sendStream(receiver.address, HEAD, content(true))).rejects.toThrow('the disk');
  expect(await read.promise).toMatchObject({ message: 'the stream broke off' });
  await expect(transport.sendStream(receiver.address, Buffer.of(1), content(false))).rejects.toThrow(
    'not wanted',
  );
});

test('packets that cannot leave are dropped, and reported', async () => {
  const [sender, receiver] = [await listening(), await listening()];
  const packet = Buffer.alloc(1024 * 1024);
  for (let count = 0; count < 40; count++) sender.transport.send(receiver.address, [packet]);
  expect(sender.losses).toContain('it does not keep up');
});

test('each end of a connection needs a certificate of the authority, and the right host', async () => {
  const folder = temporaryFolder();
  const [ours, theirs] = ['ours', 'theirs'].map((name) => TestCertificate.authority(folder, name));
  const withCertificate = ({ cert, key }) => listening({ tls: { ca: ours.cert, cert, key } });
  const member = await withCertificate(ours.issue('node'));
  const stranger = await withCertificate(theirs.issue('node'));
  const misnamed = await withCertificate(ours.issue('node', { names: 'DNS:elsewhere.test' }));
  const plain = await listening();
  for (const [from, to] of [
    [stranger, member],
    [plain, member],
    [member, stranger],
    [member, misnamed],
  ]) {
    from.losses.length = 0;
    from.transport.send(to.address, [HEAD]);
    await expect.poll(() => from.losses).not.toEqual([]);
    expect(to.packets).toEqual([]);
  }
  misnamed.transport.send(member.address, [HEAD, HEAD]);
  await expect.poll(() => member.packets).toEqual(['headhead']);
});
