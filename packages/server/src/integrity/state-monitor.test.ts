/**
 * What a leader remembers of a member that differed. `test/cluster/integrity.slow.test.ts` has whole
 * clusters.
 */
import { expect, test, vi } from 'vitest';
import { StateHash } from '../apply/state-hash.ts';
import type { Member } from '../member/member.ts';
import type { ConfHistory } from '../membership/conf-history.ts';
import type { CallDone } from '../transport/network.ts';
import { StateMonitor } from './state-monitor.ts';

interface Call {
  to: bigint;
  request: Uint8Array;
  done: CallDone;
}

/** Member 1 leads, and has applied ten entries. */
function leading() {
  const hash = new StateHash();
  const conf = { voters: [1n, 2n, 3n], votersOutgoing: [] };
  const calls: Call[] = [];
  const member = {
    isLeader: true,
    memberId: 1n,
    members: () => conf.voters.map((id) => ({ id })),
    network: {
      onCall() {},
      call(to: bigint, _method: string, request: Uint8Array, _timeoutMs: number, done: CallDone) {
        calls.push({ to, request, done });
      },
    },
    env: { log: { log: vi.fn() }, monotonicMs: () => 0 },
    log() {},
    abort: vi.fn(),
    raiseCorruptAlarm: vi.fn(),
  };
  const confs = { current: conf } as unknown as ConfHistory;
  const monitor = new StateMonitor(member as unknown as Member, hash, confs);
  const apply = (entries: number): void => {
    for (let n = 0; n < entries; n++) hash.fold(hash.now.index + 1, 1, null, null);
  };
  apply(10);
  return { monitor, member, conf, calls, apply };
}

function differ({ request, done }: Call): void {
  done(null, Buffer.from(request).fill(0, 16));
}

/** The leader has just found that member 3 differs. */
function afterDivergence() {
  const leader = leading();
  /** Member 2 agrees with the leader's claim. Member 3 answers with another hash, or has stopped. */
  const answer = (third: 'differs' | 'stopped'): void => {
    for (const call of leader.calls.splice(0)) {
      if (call.to === 2n) call.done(null, call.request);
      else if (third === 'differs') differ(call);
      else call.done(new Error('unreachable'), null);
    }
  };
  leader.monitor.tick();
  answer('differs');
  answer('stopped');
  return { ...leader, answer };
}

test('no alarm is raised when the confirmed entry has left the history of hashes', () => {
  const { monitor, member, apply, answer } = afterDivergence();
  monitor.tick();
  apply(10_000);
  answer('stopped');
  expect(member.raiseCorruptAlarm).not.toHaveBeenCalled();
});

test('a member that differed is forgotten once it is removed', () => {
  const { monitor, conf, calls } = afterDivergence();
  conf.voters = [1n, 2n];
  monitor.tick();
  expect(calls).toEqual([]);
});

test('a member that differed and has stopped is logged once', () => {
  const { monitor, member, answer } = afterDivergence();
  monitor.tick();
  answer('stopped');
  expect(member.env.log.log).toHaveBeenCalledOnce();
});

test('a leader that differs stops under constant writes, although one follower takes longer than a tick', () => {
  const { monitor, member, calls, apply } = leading();
  monitor.tick();
  const [fast, slow] = calls.splice(0) as [Call, Call];
  differ(fast);
  apply(10);
  monitor.tick();
  calls.splice(0).forEach(differ);
  differ(slow);
  expect(member.abort).toHaveBeenCalledWith(expect.objectContaining({ code: 'STATE_DIVERGED' }));
});

test('a member that differs is told so even if it lags by more than the history of hashes', () => {
  const { monitor, calls, apply } = leading();
  monitor.tick();
  const [fast, slow] = calls.splice(0) as [Call, Call];
  fast.done(null, fast.request);
  apply(10_000);
  differ(slow);
  const claim = slow.request.subarray(0, 24);
  expect(calls).toMatchObject([{ to: 3n, request: Buffer.concat([claim, claim]) }]);
});
