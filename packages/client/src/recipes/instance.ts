/** The public types of the service registry. `schemas.ts` validates them. */

export interface Registration {
  /** A DNS label in lower case. */
  readonly name: string;
  /** Unique within the service. Default: derived from address and port. */
  readonly id?: string | undefined;
  /** An IP address or a host name. */
  readonly address: string;
  readonly port: number;
  readonly tags?: string[] | undefined;
  /** Anything that its clients should know, up to 16 KiB of JSON. DNS does not reveal it. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** Its share of the requests, from 1 to 65,535, which SRV records carry. Without one, it counts as 100. */
  readonly weight?: number | undefined;
  /** The instance is removed after this long without a heartbeat. */
  readonly ttlSec?: number | undefined;
  readonly check?: CheckWithDefaults | undefined;
}

export type HealthCheck = {
  /** Default: the instance's port. The address is always the instance's. */
  readonly port?: number | undefined;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Consecutive failures after which a passing instance is failing. */
  readonly failures: number;
} & (
  | { readonly type: 'tcp' }
  | { readonly type: 'http'; readonly path: string }
  | { readonly type: 'grpc'; readonly service: string }
);

type Optional<T> = { [Key in keyof T]?: T[Key] | undefined };
type CheckWithDefaults = Optional<HealthCheck> & Pick<HealthCheck, 'type'>;

export interface Instance extends Registration {
  readonly id: string;
  readonly tags: string[];
  readonly check?: HealthCheck | undefined;
  /** The revision at which it was last registered. */
  readonly revision: number;
  /** `pending` until the first result of its check. An instance without a check is always `passing`. */
  readonly status: 'passing' | 'failing' | 'pending';
  /** Why it is failing; otherwise empty. */
  readonly reason: string;
}

/** `10.0.0.1:80` or `[::1]:80`. */
export function hostPort(address: string, port: number): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
