/**
 * Makes the callers of one name agree on a number, such as that of its permits. Each keeps its keys under
 * `FOLDER/NUMBER/`, and may add one only while the folder has no others. So the number needs no key of its
 * own, and can change once all callers have left.
 */
import { type ClientError, localError } from '../base/errors.ts';
import { between, type KeyRange } from '../base/range.ts';
import type { TxnResult } from '../base/response.ts';
import { type Comparison, compare, type Op, op } from '../kv/txn.ts';

export class Agreement {
  /** Where this caller keeps its keys. It does not end in a slash. */
  readonly path: string;
  readonly #folder: string;
  readonly #others: readonly KeyRange[];
  readonly #describe: (theirs: string) => string;

  /** @param describe gives the message for a disagreement */
  constructor(folder: string, number: number, describe: (theirs: string) => string) {
    this.#folder = folder;
    this.path = `${folder}/${number}`;
    this.#others = [between(`${folder}/`, `${this.path}/`), between(`${this.path}0`, `${folder}0`)];
    this.#describe = describe;
  }

  /** True while no caller has another number. */
  get conditions(): Comparison[] {
    return this.#others.map((range) => compare.createRevision(range, '=', 0));
  }

  /** For the end of the branch that runs if the conditions are false. */
  get reads(): Op[] {
    return this.#others.map((range) => op.get(range, { limit: 1, keysOnly: true }));
  }

  /** @param result of a transaction that has run the `reads` */
  disagreement({ responses }: TxnResult): ClientError {
    const [other] = responses
      .slice(-2)
      .flatMap((response) => (response.kind === 'range' ? response.kvs : []));
    const [theirs = ''] = other?.name.slice(this.#folder.length + 1).split('/') ?? [];
    return localError('INVALID_ARGUMENT', this.#describe(theirs));
  }
}
