/**
 * What users of etcd reported, asked of both programs with inputs of our own. The longer ones are in
 * `lives.release.test.ts`.
 */
import { findEtcd, type ServerKind } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { answerReports } from './answers.ts';
import { Server } from './server.ts';
import { startReports } from './starts.ts';

const kinds: readonly ServerKind[] = findEtcd() === null ? ['quorate'] : ['quorate', 'etcd'];
if (kinds.length === 1) console.warn('SKIPPED: there is no etcd here, so only ours was asked');

/** Ours first. */
const onEach = <T>(ask: (kind: ServerKind) => Promise<T>): Promise<T[]> => Promise.all(kinds.map(ask));

describe('what was started', () => {
  it.each(startReports)('$report', async ({ outcome, ...start }) => {
    const outcomes = await onEach(async (kind) => {
      const server = await Server.create(kind);
      server.start(start);
      return server.outcome().finally(() => server.remove());
    });
    expect(outcomes).toEqual(kinds.map(() => outcome));
  });
});

describe('what was asked', () => {
  let servers: Server[] = [];
  beforeAll(async () => {
    servers = await onEach((kind) => Server.create(kind));
    for (const server of servers) server.start();
    for (const server of servers) expect(await server.outcome()).toBe('serves');
  });
  afterAll(() => Promise.all(servers.map((server) => server.remove())));

  it.each(answerReports)('$report', async ({ ask, answer }) => {
    for (const server of servers) expect(await ask(server), server.kind).toEqual(answer);
  });
});
