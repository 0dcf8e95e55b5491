/** What a server loads in the background once it serves. */

import { freemem } from 'node:os';
import { NONE } from '@quorate/raft';
import type { ServerConfig } from '../config/config.ts';
import { STORE_FOLDER } from '../data-folder/data-folder.ts';
import type { HttpFront } from '../http/front.ts';
import type { Member } from '../member/member.ts';
import type { World } from '../member/world.ts';
import { warmPageCache } from '../node/page-cache.ts';

/** From the first election until what is loaded late is loaded. */
const PREPARE_MS = 100;

/**
 * Calls `done` this long after the member knows a leader, or after an election timeout without one. Work that
 * can wait would otherwise take the processor from the election of a cluster that starts as a whole.
 */
export function afterFirstElection(member: Member, delayMs: number, done: () => void): void {
  const { env, limits } = member;
  let isAwaited = member.leader === NONE;
  let timer = env.setTimer(delayMs + (isAwaited ? limits.electionTimeoutMs : 0), () => {
    isAwaited = false;
    done();
  });
  member.onLeaderChange(() => {
    if (!isAwaited) return;
    isAwaited = false;
    timer.cancel();
    timer = env.setTimer(delayMs, done);
  });
  void member.stopped.then(() => timer.cancel());
}

/**
 * What a start leaves out so that it is quick is loaded soon after, not when it is needed: then there may be
 * no file descriptors left, and a member without a thread to flush with would have to end. A bundle
 * needs no descriptor to load HTTP, so it saves that memory until the first request.
 */
export function prepareSoon(member: Member, front: HttpFront, world: World): void {
  afterFirstElection(member, PREPARE_MS, () => {
    if (!world.isBundled) front.prepare();
    member.store.prepare();
  });
}

export function startWarming(member: Member, { dataDir, memory }: ServerConfig): void {
  const roomBytes = Math.min(freemem(), memory.limitBytes) / 2;
  const stop = new AbortController();
  void warmPageCache(`${dataDir}/${STORE_FOLDER}`, roomBytes, stop.signal, member.env);
  void member.stopped.then(() => stop.abort());
}
