/** What a leader remembers of a member that differed. `test/cluster/integrity.test.ts` has whole clusters. */
import { expect, test, vi } from 'vitest';
import type { ConfHistory } from '../cluster/conf-history.ts';
import type { Member } from '../member/member.ts';
import type { CallDone } from '../transport/network.ts';
import { StateHash } from './state-hash.ts';
import { StateMonitor } from './state-monitor.ts';

/** Member 1 leads, and has just found that member 3 differs. */
function afterDivergence() {
  const hash = new StateHash();
  const conf = { voters: [1n, 2n, 3n], votersOutgoing: [] };
  const calls: { to: bigint; request: Uint8Array; done: CallDone }[] = [];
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
    env: { log: { log() {} } },
    log() {},
    raiseCorruptAlarm: vi.fn(),
  };
  const confs = { current: conf } as unknown as ConfHistory;
  const monitor = new StateMonitor(member as unknown as Member, hash, confs);
  const apply = (entries: number): void => {
    for (let n = 0; n < entries; n++) hash.fold(hash.now.index + 1, 1, null, null);
  };
  /** Member 2 agrees with the leader's claim. Member 3 answers with another hash, or has stopped. */
  const answer = (third: 'differs' | 'stopped'): void => {
    for (const { to, request, done } of calls.splice(0)) {
      if (to === 2n) done(null, request);
      else if (third === 'differs') done(null, Buffer.from(request).fill(0, 16));
      else done(new Error('unreachable'), null);
    }
  };
  apply(10);
  monitor.tick();
  answer('differs');
  answer('stopped');
  return { monitor, member, conf, calls, apply, answer };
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
