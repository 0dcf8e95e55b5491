import { checkOptions } from '../base/check-options.ts';
import { type RecipeClient, type SessionOptions, WAIT_RULES, Wait, type WaitOptions } from './client.ts';
import { createKey } from './keys.ts';
import { checkName } from './names.ts';

/** Blocks any number of waiters while it is held. It is held while its key exists. */
export class Barrier {
  readonly #client: RecipeClient;
  readonly #key: string;

  constructor(client: RecipeClient, name: string) {
    this.#client = client;
    this.#key = `/quorate/barriers/${checkName(name)}`;
  }

  /** @returns false if it was already held */
  async hold(options: SessionOptions = {}): Promise<boolean> {
    return (await createKey(this.#client, this.#key, '', options)) !== null;
  }

  /** @returns false if it was not held */
  async release(): Promise<boolean> {
    return (await this.#client.kv.delete(this.#key)).deleted > 0;
  }

  /**
   * Waits for the end of the current hold, even if another one follows it immediately.
   * @returns false if the time ran out first
   */
  async wait(options: WaitOptions = {}): Promise<boolean> {
    const wait = new Wait(this.#client, checkOptions(options, WAIT_RULES));
    let heldSince: number | undefined;
    for (;;) {
      const {
        kvs: [hold],
        header,
      } = await wait.read(() => this.#client.kv.range(this.#key));
      heldSince ??= hold?.createRevision;
      if (hold === undefined || hold.createRevision !== heldSince) return true;
      if (wait.isOver) return false;
      await wait.forChange(this.#key, header.revision);
    }
  }
}
