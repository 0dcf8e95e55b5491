/** The replicated texts of the cluster's settings. `../config/cluster-settings.ts` gives them a meaning. */
import type { Store, WriteTransaction } from '@quorate/mvcc';
import { Listeners } from '../concurrency/listeners.ts';
import type { SettingName } from '../config/cluster-settings.ts';
import { ROOT_ONLY } from '../operation/access.ts';
import type { Definition } from '../operation/definition.ts';
import { AlarmKind, type Alarms } from './alarms.ts';

/** From a setting's name to its text. */
export const SETTINGS_TABLE = 'quorate_settings';
const QUOTA: SettingName = 'quota-backend-bytes';

export class StoredSettings {
  /** Told after the change is visible, and after a snapshot has replaced the store. */
  readonly changed = new Listeners<void>();
  readonly #store: Pick<Store, 'scanMeta'>;
  readonly #texts = new Map<string, string>();

  constructor(store: Pick<Store, 'scanMeta'>) {
    this.#store = store;
    this.reload();
  }

  get all(): ReadonlyMap<string, string> {
    return this.#texts;
  }

  reload(): void {
    this.#texts.clear();
    this.#store.scanMeta(SETTINGS_TABLE, (key, row) => {
      this.#texts.set(Buffer.from(key).toString(), Buffer.from(row).toString());
      return true;
    });
    this.changed.emit();
  }

  apply(transaction: WriteTransaction, { name, text }: SettingOperation): void {
    if (text !== '') {
      transaction.putMeta(SETTINGS_TABLE, Buffer.from(name), Buffer.from(text));
      this.#texts.set(name, text);
    } else if (this.#texts.delete(name)) transaction.removeMeta(SETTINGS_TABLE, Buffer.from(name));
  }
}

export interface SettingOperation {
  readonly kind: 'setting';
  readonly name: string;
  /** Empty to remove the setting. */
  readonly text: string;
}

export const SETTING: Definition<
  SettingOperation,
  { readonly settings: StoredSettings; readonly alarms: Alarms }
> = {
  kind: 'setting',
  code: 70,
  level: 2,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write(out, { name, text }) {
    out.text(name);
    out.text(text);
  },
  read: (input) => ({ kind: 'setting', name: input.text(), text: input.text() }),
  access: () => ROOT_ONLY,
  cost: () => 'administers',
  apply(operation, { settings, alarms }, { transaction }) {
    settings.apply(transaction, operation);
    if (operation.name !== QUOTA) return;
    // Only a member knows whether it is still full. If it is, it raises its alarm again at the next write.
    for (const { memberId, alarm } of alarms.list())
      if (alarm === AlarmKind.noSpace) alarms.applyDeactivate(transaction, memberId, alarm);
  },
  afterCommit: (_, { settings }) => settings.changed.emit(),
};
