/** The built program where `/proc` is missing, as in a jail. Older gVisor lacks a part of it. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { endAll, programs, type Running, start } from './support/built.ts';

const JAIL = [
  '--map-root-user',
  '--mount',
  'sh',
  '-c',
  'mount -t tmpfs none /proc && ulimit -n 200 && exec "$@"',
  '-',
];
const FLAGS = [
  '--listen-client-urls=unix://client.sock',
  '--listen-peer-urls=http://127.0.0.1:0',
  '--advertise-client-urls=unix://client.sock',
];
const UNKNOWN_LIMIT = 'the limit on file descriptors is unknown';
const PATIENCE = { timeout: 60_000 };

describe.runIf(spawnSync('unshare', [...JAIL, 'true']).status === 0)('without /proc', () => {
  let folder: string;
  let member: Running;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'quorate-jail-'));
    member = start(['unshare', ...JAIL, ...programs[0]![1]!], FLAGS, { cwd: folder });
  });
  afterAll(async () => {
    await endAll();
    rmSync(folder, { recursive: true });
  });
  const ready = () => expect.poll(member.output, PATIENCE).toContain('ready to serve');
  const dial = () => connect(join(folder, 'client.sock'));

  test.each([
    ['/metrics', 'process_cpu_seconds_total'],
    ['/debug/vars', 'raft.status'],
  ])('%s answers', async (path, content) => {
    await ready();
    const socket = dial();
    socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
    expect(await text(socket)).toContain(content);
  });

  test('case-69 connections leave descriptors for the log', async () => {
    await ready();
    const sockets = Array.from({ length: 150 }, () => dial().on('error', () => {}));
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
    });
    await expect.poll(member.output, PATIENCE).toContain('"limit":200,"msg":"no file descriptors left');
    expect(member.output()).not.toContain(UNKNOWN_LIMIT);
  });

  test('without a shell too, the member warns that it keeps none', async () => {
    const hideShell = ['sh', '-c', 'mount --bind /dev/null /bin/sh && exec "$@"', '-'];
    const cwd = mkdtempSync(join(folder, 'no-shell-'));
    const { output } = start(['unshare', ...JAIL, ...hideShell, ...programs[0]![1]!], FLAGS, { cwd });
    await expect.poll(output, PATIENCE).toContain('ready to serve');
    expect(output()).toContain(UNKNOWN_LIMIT);
  });
});
