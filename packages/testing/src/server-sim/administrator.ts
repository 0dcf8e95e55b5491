/**
 * A simulated operator that uses the cluster API to add and promote learners, remove and replace members, and
 * transfer leadership.
 *
 * It makes one change at a time. After a lost response, it checks the member list before continuing.
 */
import {
  type Codec,
  MemberAddRequest,
  MemberListRequest,
  MemberListResponse,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MoveLeaderRequest,
  services,
} from '@quorate/proto';
import type { Answer } from './connection.ts';
import type { Machine } from './machine.ts';
import type { Simulation } from './simulation.ts';

const Cluster = services['etcdserverpb.Cluster'];
const Maintenance = services['etcdserverpb.Maintenance'];
const TIMEOUT_MS = 8_000;
const RETRY_MS = 300;
/** Number of attempts before giving up. */
const MAX_TRIES = 60;
/** How often a change is retried while the cluster rejects it as unhealthy. */
const UNHEALTHY_RETRIES = 8;
const UNHEALTHY_RETRY_MS = 1_000;

export class Administrator {
  readonly #simulation: Simulation;
  /** Changes that wait for the one under way. */
  readonly #queue: (() => void)[] = [];
  /** Those that were added, and are not known to be promoted. */
  readonly #learners = new Set<Machine>();
  #busy = false;
  #joined = 0;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
  }

  get idle(): boolean {
    return !this.#busy && this.#queue.length === 0;
  }

  moveLeader(to: Machine, fired: () => void): void {
    const leader = this.#leader();
    if (leader === null || leader === to) return;
    const request = MoveLeaderRequest.encode({ targetID: to.id });
    this.#simulation.connections.call(leader, Maintenance.MoveLeader.path, request, TIMEOUT_MS, (answer) => {
      if (answer.status === 'ok') fired();
    });
  }

  add(fired: () => void): void {
    this.#enqueue((next) => this.#add(fired, next));
  }

  remove(machine: Machine, fired: () => void): void {
    this.#enqueue((next) => this.#remove(machine, fired, next));
  }

  /** Removes the old member first, as etcd advises. */
  replace(machine: Machine, fired: () => void): void {
    this.#enqueue((next) =>
      this.#remove(
        machine,
        () => {},
        (removed) => {
          if (removed) this.#add(fired, next);
          else next(false);
        },
      ),
    );
  }

  #enqueue(change: (next: (done: boolean) => void) => void): void {
    this.#queue.push(() =>
      change(() => {
        this.#busy = false;
        this.#next();
      }),
    );
    this.#next();
  }

  #next(): void {
    if (this.#busy) return;
    const change = this.#queue.shift();
    if (change === undefined) return;
    this.#busy = true;
    change();
  }

  #add(fired: () => void, next: (done: boolean) => void, tries = UNHEALTHY_RETRIES): void {
    const simulation = this.#simulation;
    const name = `j${this.#joined++}`;
    const peerUrl = `http://${name}:2380`;
    const request = MemberAddRequest.encode({ peerURLs: [peerUrl], isLearner: true });
    this.#ask(Cluster.MemberAdd.path, request, (answer) => {
      if (answer.status === 'error') {
        simulation.count(`not added: ${answer.message}`);
        if (tries === 0 || simulation.healed) next(false);
        else simulation.env.setTimer(UNHEALTHY_RETRY_MS, () => this.#add(fired, next, tries - 1));
        return;
      }
      this.#list((members) => {
        const added = members?.find(({ peerURLs }) => peerURLs.includes(peerUrl));
        if (added === undefined) {
          next(false);
          return;
        }
        simulation.count('learners added');
        const initialCluster = members!.map(({ peerURLs }) => ({
          name: nameOf(peerURLs[0]!),
          peerUrls: peerURLs,
        }));
        const machine = simulation.join(name, added.ID, initialCluster);
        this.#learners.add(machine);
        this.#promote(machine, MAX_TRIES, (promoted) => {
          if (promoted) {
            this.#learners.delete(machine);
            fired();
          }
          next(promoted);
        });
      });
    });
  }

  #promote(machine: Machine, tries: number, done: (promoted: boolean) => void): void {
    if (tries === 0) {
      done(false);
      return;
    }
    this.#ask(Cluster.MemberPromote.path, MemberPromoteRequest.encode({ ID: machine.id }), (answer) => {
      if (answer.status === 'ok') {
        this.#simulation.count('learners promoted');
        done(true);
        return;
      }
      this.#simulation.env.setTimer(RETRY_MS, () =>
        this.#list((members) => {
          const listed = members?.find(({ ID }) => ID === machine.id);
          if (listed?.isLearner === false) {
            this.#simulation.count('learners promoted');
            done(true);
          } else this.#promote(machine, tries - 1, done);
        }),
      );
    });
  }

  #remove(
    machine: Machine,
    fired: () => void,
    next: (done: boolean) => void,
    tries = UNHEALTHY_RETRIES,
  ): void {
    const simulation = this.#simulation;
    const isLastVoter = simulation.reachable().every((one) => one === machine || this.#learners.has(one));
    if (machine.removed || machine.leaving || isLastVoter) {
      next(false);
      return;
    }
    machine.leaving = true;
    const request = MemberRemoveRequest.encode({ ID: machine.id });
    this.#ask(
      Cluster.MemberRemove.path,
      request,
      (answer) => {
        const settle = (members: readonly { ID: bigint }[] | null): void => {
          const gone = members?.every(({ ID }) => ID !== machine.id);
          if (gone !== true) {
            machine.leaving = false;
            if (answer.status === 'error') simulation.count(`not removed: ${answer.message}`);
            if (tries === 0 || simulation.healed) next(false);
            else
              simulation.env.setTimer(UNHEALTHY_RETRY_MS, () =>
                this.#remove(machine, fired, next, tries - 1),
              );
            return;
          }
          simulation.count('members removed');
          fired();
          simulation.env.setTimer(3_000, () => this.#switchOff(machine, next));
        };
        this.#list(settle);
      },
      machine,
    );
  }

  /**
   * Stops a removed member that has not exited by itself. Waits for a leader that has applied the removal,
   * because after a crash the others may need its vote.
   */
  #switchOff(machine: Machine, next: (done: boolean) => void): void {
    const leader = this.#leader(this.#simulation.list.filter((one) => one !== machine));
    if (leader?.member?.members().every(({ id }) => id !== machine.id) !== true) {
      this.#simulation.env.setTimer(RETRY_MS, () => this.#switchOff(machine, next));
      return;
    }
    machine.crash(false, 'is switched off', Number.POSITIVE_INFINITY);
    machine.removed = true;
    next(true);
  }

  #list(
    done: (members: readonly { ID: bigint; peerURLs: string[]; isLearner: boolean }[] | null) => void,
  ): void {
    const attempt = (tries: number): void => {
      this.#ask(Cluster.MemberList.path, MemberListRequest.encode({ linearizable: true }), (answer) => {
        if (answer.status === 'ok') done(decode(MemberListResponse, answer.response).members);
        else if (tries === 0) done(null);
        else this.#simulation.env.setTimer(RETRY_MS, () => attempt(tries - 1));
      });
    };
    attempt(MAX_TRIES);
  }

  /** @param except a member to avoid, because it is about to be removed */
  #ask(path: string, request: Uint8Array, done: (answer: Answer) => void, except?: Machine): void {
    const simulation = this.#simulation;
    const attempt = (tries: number): void => {
      const serving = simulation.list.filter(
        (machine) =>
          machine.serving &&
          machine !== except &&
          !machine.leaving &&
          !machine.clientsCut &&
          machine.member?.isLearner === false,
      );
      const machine = this.#leader(serving) ?? serving[tries % Math.max(1, serving.length)];
      if (machine === undefined) {
        if (tries === 0) done({ status: 'lost', message: 'nobody serves' });
        else simulation.env.setTimer(RETRY_MS, () => attempt(tries - 1));
        return;
      }
      simulation.connections.call(machine, path, request, TIMEOUT_MS, done);
    };
    attempt(MAX_TRIES);
  }

  #leader(among: readonly Machine[] = this.#simulation.list): Machine | null {
    return among.find(({ serving, member, id }) => serving && member?.leader === id) ?? null;
  }
}

function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  return codec.decode(bytes);
}

/** `http://m1:2380` is m1. */
function nameOf(peerUrl: string): string {
  return peerUrl.slice('http://'.length, -':2380'.length);
}
