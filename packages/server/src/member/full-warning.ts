/** Tells the operator of a full database who wrote to it last, and what fills it. */

import type { Operation } from '../apply/operations.ts';
import { accessOfOperation } from '../apply/operations.ts';
import type { ActingHost } from '../consensus/host.ts';
import { printable } from '../logging/printable.ts';
import { type Caller, firstKey } from '../operation/access.ts';
import { prefixOf, SLASH } from './key-folders.ts';
import { type Space, SpaceFold } from './space.ts';

const ALL_KEYS = { key: Uint8Array.of(0), end: Uint8Array.of(0) };
const FOLD = { prefixLength: 0, separator: SLASH, limit: 8, folderDepth: 4 };

const MESSAGES = {
  quota: 'the database exceeds its quota',
  disk: 'the disk is nearly full, so writes are refused: delete and compact, or make room on the disk',
};

export class FullWarning {
  readonly #member: Pick<ActingHost, 'store' | 'limits' | 'log'>;
  #isScanning = false;

  constructor(member: Pick<ActingHost, 'store' | 'limits' | 'log'>) {
    this.#member = member;
  }

  /** The sizes get a line of their own, because a large store takes a while to add up. */
  log(full: keyof typeof MESSAGES, operation: Operation, caller: Caller | null): void {
    const { store, limits } = this.#member;
    const key = firstKey(accessOfOperation(operation) ?? []);
    this.#member.log('warn', MESSAGES[full], {
      'quota-bytes': limits.quotaBytes,
      ...(caller !== null && { user: printable(caller.user) }),
      ...(key !== null && { prefix: printable(prefixOf(key, 2)) }),
    });
    if (this.#isScanning) return;
    this.#isScanning = true;
    store.foldHistory(
      ALL_KEYS,
      () => new SpaceFold(FOLD),
      (_error, report) => {
        this.#isScanning = false;
        if (report === null) return;
        this.#member.log('warn', 'what fills the database', {
          'live-bytes': report.total.liveBytes,
          'history-bytes': report.total.historyBytes,
          prefixes: report.children.map(fieldsOf),
          users: report.writers.filter(({ name }) => name.length > 0).map(fieldsOf),
          hint: 'see `ctl du PREFIX`; a compaction frees the history',
        });
      },
    );
  }
}

function fieldsOf({ name, bytes }: Space): { name: string; bytes: number } {
  return { name: printable(name), bytes };
}
