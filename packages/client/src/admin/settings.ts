/** The settings that hold for a whole cluster. */
import type * as wire from '@quorate/proto';
import { localError } from '../base/errors.ts';
import { type CallOptions, callOptions } from '../base/options.ts';
import { QUORATE } from '../rpc/own-service.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';

export type SettingName =
  'quota-backend-bytes' | 'auto-compaction-retention' | 'audit-log' | 'warning-unary-request-duration';

/** A setting as the member that answers has it. */
export interface Setting {
  readonly name: SettingName;
  /** The value that is in force. */
  readonly value: string;
  /** Where that comes from. `member` stands for a flag, a variable or the configuration file. */
  readonly source: 'cluster' | 'member' | 'default';
  /** What would be in force without a setting of the cluster. */
  readonly memberValue: string;
}

/**
 * Changes settings on all members, present and future, without a restart. All methods need root. Against
 * etcd, they fail with an error for which `isUnsupported` is true.
 */
export class Settings {
  readonly #rpc: RpcClient;

  /** @internal */
  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /** Every setting, whether or not the cluster has a value for it. */
  async list(options: CallOptions = {}): Promise<readonly Setting[]> {
    return (await this.#rpc.unary(QUORATE.SettingList, {}, 'read', callOptions(options))).settings.map(
      toSetting,
    );
  }

  /**
   * Gives the cluster a value, such as `4GiB` or `24h`. Without `force`, a quota that the database already
   * fills fails with the status `ABORTED`.
   */
  async set(
    name: SettingName,
    value: string,
    options: CallOptions & { readonly force?: boolean } = {},
  ): Promise<Setting> {
    if (typeof value !== 'string' || value === '')
      throw localError('INVALID_ARGUMENT', 'the value of a setting must be a text that is not empty');
    return this.#change(name, value, options);
  }

  /** Lets each member go back to its own value. `force` is as for `set`. */
  unset(name: SettingName, options: CallOptions & { readonly force?: boolean } = {}): Promise<Setting> {
    return this.#change(name, '', options);
  }

  async #change(
    name: SettingName,
    value: string,
    { force = false, ...options }: CallOptions & { readonly force?: boolean },
  ): Promise<Setting> {
    const { settings } = await this.#rpc.unary(
      QUORATE.SettingSet,
      { name, value, force: force === true },
      'write',
      callOptions(options),
    );
    return toSetting(settings.find((setting) => setting.name === name)!);
  }
}

function toSetting({ name, value, source, memberValue }: wire.Setting): Setting {
  return { name: name as SettingName, value, source: source as Setting['source'], memberValue };
}
