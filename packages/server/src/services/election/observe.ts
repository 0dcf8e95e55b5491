/**
 * One Observe call: streams each put on the current leader's key, in order, across leader changes (sem-206).
 *
 * The leader comes from the `QueueIndex`, so the cost does not depend on the number of candidates. Nothing is
 * buffered for a slow client: when it reads again, it gets the latest leader.
 */
import { Buffer } from 'node:buffer';
import type { StreamCall } from '@quorate/grpc-server';
import { LeaderResponse } from '@quorate/proto';
import { confirmReadFor } from '../confirm-read.ts';
import type { WireStatus } from '../error-map.ts';
import type { ResponseHeader } from '../header.ts';
import { unknownStatus } from '../lock/errors.ts';
import type { LockQueue } from '../lock/lock-queue.ts';
import type { HeadNews, QueueIndex } from '../lock/queue-index.ts';
import { writeParts } from '../streams.ts';

export interface ObserveOptions {
  readonly queue: LockQueue;
  readonly header: ResponseHeader;
  /** Called once. */
  readonly onEnd: () => void;
}

export class ObserveCall {
  readonly #call: StreamCall;
  readonly #prefix: Uint8Array;
  readonly #options: ObserveOptions;
  readonly #index: QueueIndex;
  #state: 'confirming' | 'following' | 'blocked' | 'ended' = 'confirming';
  #stopObserving: () => void = () => {};
  /** The leader record last sent. */
  #leader: { readonly key: Uint8Array; readonly modRevision: number } | null = null;

  constructor(call: StreamCall, prefix: Uint8Array, options: ObserveOptions) {
    this.#call = call;
    this.#prefix = prefix;
    this.#options = options;
    this.#index = options.queue.indexes.use(prefix);
  }

  begin(): void {
    this.#call.onCancel(() => this.#finish());
    if (this.#state === 'ended') return;
    confirmReadFor(this.#options.queue.member, this.#call, this.#prefix.length, (error) => {
      if (this.#state === 'ended') return;
      if (error !== null) {
        this.end(unknownStatus(error));
        return;
      }
      this.#stopObserving = this.#index.observe((news) => {
        if (news === null) this.#checkLeader();
        else if (this.#state === 'following') this.#send(news);
      });
      this.#follow();
    });
  }

  end({ status, message }: WireStatus): void {
    if (this.#state === 'ended') return;
    this.#finish();
    this.#call.end(status, message);
  }

  #finish(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#stopObserving();
    this.#options.queue.indexes.release(this.#prefix, this.#index);
    this.#options.onEnd();
  }

  #follow(): void {
    this.#state = 'following';
    this.#checkLeader();
  }

  #checkLeader(): void {
    this.#index.whenReady((error) => {
      if (this.#state !== 'following') return;
      const head = error === null ? this.#index.head() : null;
      if (error !== null) this.end(unknownStatus(error));
      else if (head !== null) this.#send({ record: head });
    });
  }

  #send(news: HeadNews): void {
    const { key, modRevision, encoded } = news.record;
    const known = this.#leader;
    if (known !== null && known.modRevision >= modRevision && Buffer.compare(known.key, key) === 0) return;
    news.identity ??= { key: Uint8Array.from(key), modRevision };
    this.#leader = news.identity;
    const { header, queue } = this.#options;
    const { revision } = queue.member.store;
    news.response ??= LeaderResponse.encode({ header: header.encode(revision), kv: encoded });
    if (writeParts(this.#call, [news.response])) return;
    this.#state = 'blocked';
    this.#call.onDrain(() => {
      if (this.#state === 'blocked') this.#follow();
    });
  }
}
