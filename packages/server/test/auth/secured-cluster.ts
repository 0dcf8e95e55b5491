/** A simulated cluster with authentication on, and short ways to call it as somebody. */
import type { HandlerTable } from '@quorate/grpc-server';
import { type Init, type MethodDescriptor, Permission_Type, services } from '@quorate/proto';
import type { PasswordHasher } from '../../src/auth/passwords.ts';
import type { MemberConfig } from '../../src/config/member-config.ts';
import type { Member } from '../../src/member/member.ts';
import { createServices, type Services } from '../../src/services/services.ts';
import { TestStreamCall } from '../support/calls.ts';
import { call } from '../support/direct-calls.ts';
import { SimCluster } from '../support/sim-cluster.ts';

export const Auth = services['etcdserverpb.Auth'];
export const KV = services['etcdserverpb.KV'];
export const Lease = services['etcdserverpb.Lease'];
export const { Watch } = services['etcdserverpb.Watch'];
export const { READ, WRITE, READWRITE } = Permission_Type;

/** `a` is one key, `a..c` a range, `a..` everything from `a` on. */
export function keys(text: string): { key: Buffer; rangeEnd: Buffer } {
  const [key, end] = text.split('..');
  return { key: Buffer.from(key!), rangeEnd: Buffer.from(end === '' ? '\0' : (end ?? '')) };
}

/** Salted like bcrypt, but without threads, so that simulated time decides everything. */
export function instantHasher(): PasswordHasher {
  let salt = 0;
  const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
  return {
    concurrency: 1,
    hash: async (password) => Buffer.from(`${salt++}$${hex(password)}`),
    verify: async (password, hash) => Buffer.from(hash).toString().split('$')[1] === hex(password),
  };
}

export class SecuredCluster extends SimCluster {
  /** The newest token of each user. A name that is not here calls without one. */
  readonly tokens = new Map([['forger', 'aaaaaaaaaaaaaaaa.5']]);
  /** The member that calls go to unless they name another: the first leader. */
  entry!: Member;
  readonly #services = new WeakMap<Member, Services>();
  readonly #hasher = instantHasher();

  static async start(size = 1, seed = 1, config: Partial<MemberConfig> = {}): Promise<SecuredCluster> {
    const cluster = new SecuredCluster(seed, ['a', 'b', 'c'].slice(0, size), config);
    await cluster.bootstrap();
    cluster.entry = await cluster.leader();
    await cluster.root(Auth.UserAdd, { name: 'root', password: 'secret of root' });
    await cluster.root(Auth.UserGrantRole, { user: 'root', role: 'root' });
    await cluster.root(Auth.AuthEnable, {});
    await cluster.logIn('root');
    return cluster;
  }

  override async start(...given: Parameters<SimCluster['start']>): Promise<Member> {
    const member = await super.start(...given);
    this.#services.set(member, createServices(member, { hasher: this.#hasher, clientCertAuth: true }));
    return member;
  }

  handlers(member = this.entry): HandlerTable {
    return this.services(member).handlers;
  }

  services(member = this.entry): Services {
    return this.#services.get(member)!;
  }

  headersOf(user: string): Record<string, string> {
    return this.tokens.has(user) ? { token: this.tokens.get(user)! } : {};
  }

  /** Begins a call; no time passes. */
  begin<Q, R>(
    user: string,
    method: MethodDescriptor<Q, R>,
    request: Init<Q>,
    member = this.entry,
  ): Promise<R> {
    return call(this.handlers(member), method, request, this.headersOf(user));
  }

  as<Q, R>(user: string, method: MethodDescriptor<Q, R>, request: Init<Q>, member = this.entry): Promise<R> {
    return this.until(this.begin(user, method, request, member));
  }

  root<Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>): Promise<R> {
    return this.as('root', method, request);
  }

  stream<Q, R>(user: string, method: MethodDescriptor<Q, R>, requests: Init<Q>[], member = this.entry) {
    const stream = new TestStreamCall(method.path, this.headersOf(user));
    stream
      .open(this.handlers(member).get(method.path)!)
      .send(...requests.map((one) => method.request.encode(one)));
    return Object.assign(stream, { read: () => stream.take().map((bytes) => method.response.decode(bytes)) });
  }

  async logIn(name: string, password = `secret of ${name}`): Promise<void> {
    this.tokens.set(name, (await this.as(name, Auth.Authenticate, { name, password })).token);
  }

  /** A user with a role of the same name, logged in. @param permissions the type of each, by `keys` */
  async addUser(name: string, permissions: Record<string, number> = {}): Promise<void> {
    await this.root(Auth.UserAdd, { name, password: `secret of ${name}` });
    await this.root(Auth.RoleAdd, { name });
    await this.root(Auth.UserGrantRole, { user: name, role: name });
    for (const [range, type] of Object.entries(permissions)) await this.grant(name, range, type);
    await this.logIn(name);
  }

  grant(name: string, range: string, permType: number): Promise<unknown> {
    return this.root(Auth.RoleGrantPermission, { name, perm: { permType, ...keys(range) } });
  }

  revoke(role: string, range: string): Promise<unknown> {
    return this.root(Auth.RoleRevokePermission, { role, ...keys(range) });
  }
}
