/** A member that ends while its server starts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { resolveConfig } from '../src/config/config.ts';
import { findFlag } from '../src/config/flags.ts';
import { parseValue, Settings } from '../src/config/settings.ts';
import { DEFAULT_FACTORIES } from '../src/member/start-member.ts';
import { nodeWorld } from '../src/node/world.ts';
import { startServer } from '../src/server.ts';

test.each([
  ['alone', {}],
  ['with a connection thread', { 'transport-threads': '1' }],
  ['with the v2 API', { 'enable-v2': 'true' }],
  ['with the registry', { 'enable-service-registry': 'true' }],
])('%s, the start fails with the cause and frees folder and port', async (_, flags) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-start-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const urls = { 'listen-client-urls': url, 'advertise-client-urls': url, 'listen-peer-urls': '' };
  const given = Object.entries({ 'data-dir': folder, ...urls, ...flags }).map(
    ([name, text]) => [name, parseValue(findFlag(name)!, text)] as const,
  );
  const start = () => startServer(resolveConfig(new Settings(new Map(given))), nodeWorld({ log() {} }));

  const cause = new Error('the disk is gone');
  const { createMember } = DEFAULT_FACTORIES;
  const creating = vi.spyOn(DEFAULT_FACTORIES, 'createMember').mockImplementationOnce((...parts) => {
    const member = createMember(...parts);
    const begin = member.start.bind(member);
    member.start = () => begin().then(() => member.abort(cause));
    return member;
  });
  onTestFinished(() => creating.mockRestore());
  await expect(start()).rejects.toBe(cause);
  await (await start()).stop();
});
