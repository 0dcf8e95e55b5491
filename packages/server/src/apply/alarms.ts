/**
 * Alarms are replicated (member, kind) flags that restrict the whole cluster. They are kept in the store and
 * cached here.
 *
 * Only a log entry clears an alarm (sem-179), proposed by an operator or by `auto-space.ts`.
 * `./applier.ts` enforces them.
 */
import type { Store, WriteTransaction } from '@quorate/mvcc';
import type { Definition } from '../operation/definition.ts';
import type { AlarmOutcome } from './results.ts';

export const AlarmKind = { none: 0, noSpace: 1, corrupt: 2 } as const;
export const AlarmAction = { activate: 1, deactivate: 2 } as const;

export interface Alarm {
  readonly memberId: bigint;
  /** One of `AlarmKind`, or a number from a newer protocol. */
  readonly alarm: number;
}

export const ALARMS_TABLE = 'alarms';
const EMPTY = new Uint8Array(0);

export class Alarms {
  /** In order of member and kind, as the table has them. */
  #active: readonly Alarm[] = [];
  #noSpace = false;
  #corrupt = false;

  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
    this.reload();
  }

  /** Reads the table again after a snapshot has replaced the store. */
  reload(): void {
    const found: Alarm[] = [];
    this.#store.scanMeta(ALARMS_TABLE, (key) => {
      found.push(decodeAlarmKey(key));
      return true;
    });
    this.#replace(found);
  }

  /** Whether any member has raised NOSPACE. Cached because every write checks it. */
  get noSpace(): boolean {
    return this.#noSpace;
  }

  get corrupt(): boolean {
    return this.#corrupt;
  }

  list(): readonly Alarm[] {
    return this.#active;
  }

  has(memberId: bigint, alarm: number): boolean {
    return this.#active.some((one) => one.memberId === memberId && one.alarm === alarm);
  }

  /** @returns the alarm, even if it was already active (sem-182); nothing for kind NONE */
  applyActivate(transaction: WriteTransaction, memberId: bigint, alarm: number): readonly Alarm[] {
    if (alarm === AlarmKind.none) return [];
    const raised = { memberId, alarm };
    if (!this.has(memberId, alarm)) {
      transaction.putMeta(ALARMS_TABLE, encodeAlarmKey(raised), EMPTY);
      this.#replace([...this.#active, raised]);
    }
    return [raised];
  }

  /** @returns the alarm, or nothing when it was not active (sem-182) */
  applyDeactivate(transaction: WriteTransaction, memberId: bigint, alarm: number): readonly Alarm[] {
    if (!this.has(memberId, alarm)) return [];
    const cleared = { memberId, alarm };
    transaction.removeMeta(ALARMS_TABLE, encodeAlarmKey(cleared));
    this.#replace(this.#active.filter((one) => one.memberId !== memberId || one.alarm !== alarm));
    return [cleared];
  }

  #replace(alarms: Alarm[]): void {
    alarms.sort((a, b) => (a.memberId < b.memberId ? -1 : a.memberId > b.memberId ? 1 : a.alarm - b.alarm));
    this.#active = alarms;
    this.#noSpace = alarms.some((one) => one.alarm === AlarmKind.noSpace);
    this.#corrupt = alarms.some((one) => one.alarm === AlarmKind.corrupt);
  }
}

export function encodeAlarmKey(alarm: Alarm): Uint8Array {
  const key = Buffer.alloc(12);
  key.writeBigUInt64BE(alarm.memberId, 0);
  key.writeInt32BE(alarm.alarm | 0, 8);
  return key;
}

export function decodeAlarmKey(key: Uint8Array): Alarm {
  const view = Buffer.from(key);
  return { memberId: view.readBigUInt64BE(0), alarm: view.readInt32BE(8) };
}

export interface AlarmOperation {
  readonly kind: 'alarm';
  /** ACTIVATE or DEACTIVATE of `AlarmRequest_AlarmAction`; GET does not go through the log. */
  readonly action: number;
  readonly memberId: bigint;
  readonly alarm: number;
}

export const ALARM: Definition<AlarmOperation, { readonly alarms: Alarms }, AlarmOutcome> = {
  kind: 'alarm',
  code: 8,
  level: 0,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write(out, { action, memberId, alarm }) {
    out.number(action);
    out.int64(memberId);
    out.number(alarm);
  },
  read: (input) => ({
    kind: 'alarm',
    action: input.number(),
    memberId: input.uint64(),
    alarm: input.number(),
  }),
  access: () => null,
  cost: () => 'administers',
  apply({ action, memberId, alarm }, { alarms }, { transaction }) {
    if (action === AlarmAction.activate)
      return { kind: 'alarm', alarms: alarms.applyActivate(transaction, memberId, alarm) };
    const isCleared = action === AlarmAction.deactivate;
    return { kind: 'alarm', alarms: isCleared ? alarms.applyDeactivate(transaction, memberId, alarm) : [] };
  },
};
