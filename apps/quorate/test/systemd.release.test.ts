/**
 * Units with `Type=notify`: the server says that it is ready, in a datagram from the main process, as systemd
 * wants it. A reader in Python stands in for systemd.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram, freePorts } from '@quorate/testing';
import { spawnBound } from '@quorate/testing/child';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { endAll, programs, start } from './support/built.ts';

const python = findProgram('python3');
if (python === null) console.warn('SKIPPED: systemd (no python3)');

/** Prints each message as `PID TEXT`: the kernel says who sent it. */
const READER = `
import socket, struct, sys
reader = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
reader.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
reader.bind(sys.argv[1].replace('@', '\\0', 1) if sys.argv[1][0] == '@' else sys.argv[1])
print('bound', flush=True)
while True:
    text, (ancillary, *_), _, _ = reader.recvmsg(4096, 256)
    print(struct.unpack('iii', ancillary[2])[0], text.decode(), flush=True)
`;

let folder: string;
let said: string;
let stopReader: () => void = () => {};
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-systemd-'));
  said = '';
});
afterEach(async () => {
  await endAll();
  stopReader();
  rmSync(folder, { recursive: true, force: true });
});

async function readFrom(socket: string): Promise<void> {
  const reader = spawnBound(python!, ['-c', READER, socket], { stdio: ['ignore', 'pipe', 'inherit'] });
  reader.stdout.on('data', (chunk: Buffer) => {
    said += chunk.toString();
  });
  stopReader = () => void reader.kill('SIGKILL');
  await vi.waitFor(() => expect(said).toBe('bound\n'), { timeout: 60_000 });
}

/** Flags for members that bootstrap a cluster together, each on its own ports. */
async function membersOf(...names: string[]): Promise<{ clientUrl: string; flags: string[] }[]> {
  const urls = (await freePorts(2 * names.length)).map((port) => `http://127.0.0.1:${port}`);
  const cluster = names.map((name, at) => `${name}=${urls[2 * at + 1]}`).join(',');
  return names.map((name, at) => {
    const [clientUrl, peerUrl] = [urls[2 * at]!, urls[2 * at + 1]];
    const flags = [
      `--name=${name}`,
      `--data-dir=${folder}/${name}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${cluster}`,
    ];
    return { clientUrl, flags };
  });
}

const untilSaid = (text: string) => vi.waitFor(() => expect(said).toBe(text), { timeout: 60_000 });

describe.each(programs)('%s', (_name, command) => {
  const it = test.skipIf(command === null || python === null);

  it('says that it is ready once it is served by a quorum, not before', async () => {
    const socket = join(folder, 'notify');
    await readFrom(socket);
    const [a, b] = await membersOf('a', 'b');
    const first = start(command!, a!.flags, { env: { NOTIFY_SOCKET: socket } });
    // The second member starts only after the first has failed to reach it.
    await vi.waitFor(() => expect(first.output()).toMatch(/election|cannot connect/), { timeout: 60_000 });
    expect(said).toBe('bound\n');
    start(command!, b!.flags);
    await untilSaid(`bound\n${first.pid} READY=1\n`);
    const answer = await fetch(`${a!.clientUrl}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' });
    expect(answer.status).toBe(200);
  });

  it('says so to a socket without a file', async () => {
    const socket = `@quorate-test-${process.pid}`;
    await readFrom(socket);
    const [alone] = await membersOf('a');
    const server = start(command!, alone!.flags, { env: { NOTIFY_SOCKET: socket } });
    await untilSaid(`bound\n${server.pid} READY=1\n`);
  });
});
