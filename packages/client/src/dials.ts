/**
 * Ends attempts to connect that get no answer at all, as from a host that is down behind a router.
 *
 * grpc-js waits for the kernel to give up, about two minutes, even after its channel is closed. Meanwhile the
 * name is not resolved again, and the process cannot exit. It hides the socket, but passes each resolved
 * address to `net.connect` as it is. So a resolver of ours adds a `signal` to the addresses.
 */
import { type ChannelOptions, experimental } from '@grpc/grpc-js';

/** Like `dns`, for channels with the options of a `DialGuard`. */
export const GUARDED_SCHEME = 'quorate-dns';
const GUARD_OPTION = 'quorate.dial_guard';
/** etcd's Go client allows the same. */
const DIAL_TIMEOUT_MS = 20_000;

export class DialGuard {
  /** Shared by the attempts since the last one that succeeded. */
  private pending: { readonly aborter: AbortController; readonly timer: NodeJS.Timeout } | null = null;

  channelOptions(): ChannelOptions {
    experimental.registerResolver(GUARDED_SCHEME, GuardedResolver);
    return { [GUARD_OPTION]: this };
  }

  /** An attempt begins. */
  nextSignal(): AbortSignal {
    this.pending ??= {
      aborter: new AbortController(),
      timer: setTimeout(() => this.abort(), DIAL_TIMEOUT_MS).unref(),
    };
    return this.pending.aborter.signal;
  }

  /** An attempt has succeeded. Its socket keeps the signal, which must therefore never fire. */
  onConnected(): void {
    clearTimeout(this.pending?.timer);
    this.pending = null;
  }

  abort(): void {
    clearTimeout(this.pending?.timer);
    this.pending?.aborter.abort();
    this.pending = null;
  }
}

class GuardedResolver implements experimental.Resolver {
  private readonly dns: experimental.Resolver;

  constructor(
    target: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    const guard: DialGuard = options[GUARD_OPTION];
    const withSignal = (address: experimental.SubchannelAddress) => ({
      ...address,
      get signal() {
        return guard.nextSignal();
      },
    });
    this.dns = experimental.createResolver(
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
    this.dns.updateResolution();
  }

  destroy(): void {
    this.dns.destroy();
  }
}
