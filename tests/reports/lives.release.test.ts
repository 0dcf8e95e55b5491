/** The reports that need restarts, folders or more members, run on both servers. */
import { findEtcd, type ServerKind } from '@quorate/testing';
import { expect, it } from 'vitest';
import { lifeReports } from './lives.ts';
import { Server } from './server.ts';

const hasEtcd = findEtcd('etcdctl') !== null;
if (!hasEtcd) console.warn('SKIPPED: there is no etcd here, nor its etcdctl, which some of these need');

it.skipIf(!hasEtcd).each(lifeReports)('$report', async ({ live, answer, theirs = answer }) => {
  const answers = await Promise.all(
    (['quorate', 'etcd'] satisfies ServerKind[]).map(async (kind) => {
      const server = await Server.create(kind);
      return live(server).finally(() => server.remove());
    }),
  );
  expect(answers[0]).toEqual(answer);
  if (theirs !== null) expect(answers[1]).toEqual(theirs);
});
