/**
 * Ends attempts to connect that get no answer at all, as from a host that is down behind a router.
 *
 * grpc-js waits for the kernel to give up, about two minutes, even after its channel is closed. Meanwhile the
 * name is not resolved again, and the process cannot exit. It hides the socket, but passes each resolved
 * address to `net.connect` as it is. So a resolver of ours adds a `signal` to the addresses.
 *
 * Gain: This is needed for correctness. A program would otherwise hang for minutes after it has closed its
 * client.
 *
 * Fallback: If grpc-js drops the signal, an attempt lasts until the kernel gives up. The version of grpc-js
 * is pinned.
 *
 * Test: `test/connections.slow.test.ts` fails if an attempt outlives its client.
 */
import { type ChannelOptions, experimental } from '@grpc/grpc-js';

/** Like `dns`, for channels with the options of a `DialGuard`. */
export const GUARDED_SCHEME = 'quorate-dns';
const GUARD_OPTION = 'quorate.dial_guard';
/** etcd's Go client allows the same. */
const DIAL_TIMEOUT_MS = 20_000;

export class DialGuard {
  /** By host; attempts that fail at once share an entry. Hidden from grpc-js, which may log this as JSON. */
  readonly #pending = new Map<
    string,
    { readonly aborter: AbortController; readonly timer: NodeJS.Timeout }
  >();

  channelOptions(): ChannelOptions {
    experimental.registerResolver(GUARDED_SCHEME, GuardedResolver);
    return { [GUARD_OPTION]: this };
  }

  /** An attempt begins. */
  signalFor(host: string): AbortSignal {
    if (!this.#pending.has(host)) {
      const timer = setTimeout(() => this.#take(host).abort(), DIAL_TIMEOUT_MS).unref();
      this.#pending.set(host, { aborter: new AbortController(), timer });
    }
    return this.#pending.get(host)!.aborter.signal;
  }

  /**
   * An attempt has succeeded. Its socket keeps the signal, which must therefore never fire. If the system
   * spells its address in another way, it could be any of them.
   */
  onConnected(address = ''): void {
    for (const host of this.#pending.has(address) ? [address] : this.#pending.keys()) this.#take(host);
  }

  abort(): void {
    for (const host of this.#pending.keys()) this.#take(host).abort();
  }

  #take(host: string): AbortController {
    const { aborter, timer } = this.#pending.get(host)!;
    clearTimeout(timer);
    this.#pending.delete(host);
    return aborter;
  }
}

class GuardedResolver implements experimental.Resolver {
  readonly #dns: experimental.Resolver;

  constructor(
    target: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    const guard: DialGuard = options[GUARD_OPTION];
    const withSignal = (address: experimental.SubchannelAddress) => ({
      ...address,
      get signal() {
        return guard.signalFor('host' in address ? address.host : '');
      },
    });
    this.#dns = experimental.createResolver(
      { ...target, scheme: 'dns' },
      (result, ...rest) => {
        if (!result.ok) return listener(result, ...rest);
        const value = result.value.map(({ addresses }) => ({ addresses: addresses.map(withSignal) }));
        return listener({ ok: true, value }, ...rest);
      },
      options,
    );
  }

  static getDefaultAuthority(target: experimental.GrpcUri): string {
    return target.path;
  }

  updateResolution(): void {
    this.#dns.updateResolution();
  }

  destroy(): void {
    this.#dns.destroy();
  }
}
