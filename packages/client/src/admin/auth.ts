/**
 * Users, roles and permissions. While authentication is enabled, these calls need the `root` role and fail
 * with PERMISSION_DENIED without it, except that users may read their own record and their own roles.
 */
import { type Init, Permission_Type, type ResponseHeader, services, type UnaryMethod } from '@quorate/proto';
import { toCount } from '../base/bytes.ts';
import { checkOptions, is } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import { type CallOptions, callOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type KeyRange, type KeySelector, toRange } from '../base/range.ts';
import { type Header, toHeader } from '../base/response.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';

const AuthService = services['etcdserverpb.Auth'];

/** What a permission allows. `write` does not include `read`. */
export type Access = 'read' | 'write' | 'readwrite';

export interface Permission {
  readonly access: Access;
  readonly range: KeyRange;
}

export interface User {
  readonly name: string;
  /** Role names, sorted. */
  readonly roles: readonly string[];
}

export interface Role {
  readonly name: string;
  /** Sorted by the first key of their range. */
  readonly permissions: readonly Permission[];
}

export interface AuthStatus {
  readonly header: Header;
  readonly enabled: boolean;
  /** Increases with every change to users and roles. Unrelated to the revision of the key-value store. */
  readonly authRevision: number;
}

const PERMISSION_TYPES: Record<Access, number> = {
  read: Permission_Type.READ,
  write: Permission_Type.WRITE,
  readwrite: Permission_Type.READWRITE,
};

function toAccess(type: number): Access {
  const access = (Object.keys(PERMISSION_TYPES) as Access[]).find((name) => PERMISSION_TYPES[name] === type);
  if (access === undefined) throw localError('BAD_RESPONSE', `unknown permission type ${type}`);
  return access;
}

/** Users, roles and permissions. While authentication is enabled, most calls need the `root` role. */
export class Auth {
  readonly #rpc: RpcClient;

  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /**
   * Requires credentials on all further requests. The user `root` must exist and have the role `root`.
   * @throws ClientError ROOT_USER_NOT_EXIST, ROOT_ROLE_NOT_EXIST
   */
  enable(options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.AuthEnable, {}, options);
  }

  /** Opens the cluster to everybody. Users and roles are kept. */
  disable(options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.AuthDisable, {}, options);
  }

  /** Whether authentication is enabled. */
  async status(options: CallOptions = {}): Promise<AuthStatus> {
    const { header, enabled, authRevision } = await this.#rpc.unary(
      AuthService.AuthStatus,
      {},
      'read',
      callOptions(options),
    );
    return { header: toHeader(header), enabled, authRevision: toCount(authRevision) };
  }

  /**
   * Logs in with the client's own credentials now instead of on the first call, so that a wrong password is
   * noticed early. Does nothing if the client already has a token or has no password.
   * @throws ClientError AUTH_FAILED
   */
  async login(options: CallOptions = {}): Promise<void> {
    return this.#rpc.login(callOptions(options));
  }

  /**
   * Exchanges a password for a token to hand to another program. This client's identity does not change.
   * @throws ClientError AUTH_FAILED, AUTH_NOT_ENABLED
   */
  async authenticate(name: string, password: string, options: CallOptions = {}): Promise<string> {
    return this.#rpc.authenticate(name, password, callOptions(options));
  }

  /**
   * @param password null for a user who is identified only by the common name of a client certificate
   * @throws ClientError USER_ALREADY_EXIST, USER_EMPTY
   */
  addUser(name: string, password: string | null, options: CallOptions = {}): Promise<Header> {
    const request = { name, password: password ?? '', options: { noPassword: password === null } };
    return this.#write(AuthService.UserAdd, request, options);
  }

  /** @throws ClientError USER_NOT_FOUND */
  async getUser(name: string, options: CallOptions = {}): Promise<User> {
    const { roles } = await this.#rpc.unary(AuthService.UserGet, { name }, 'read', callOptions(options));
    return { name, roles };
  }

  /** The names of all users, sorted. */
  async listUsers(options: CallOptions = {}): Promise<readonly string[]> {
    return (await this.#rpc.unary(AuthService.UserList, {}, 'read', callOptions(options))).users;
  }

  /**
   * @throws ClientError USER_NOT_FOUND; INVALID_AUTH_MANAGEMENT for `root` while authentication is enabled
   */
  deleteUser(name: string, options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.UserDelete, { name }, options);
  }

  /**
   * Clients that were connected with the old password, this one included, must be replaced.
   * @throws ClientError USER_NOT_FOUND
   */
  changePassword(name: string, password: string, options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.UserChangePassword, { name, password }, options);
  }

  /** @throws ClientError USER_NOT_FOUND, ROLE_NOT_FOUND */
  grantRole(user: string, role: string, options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.UserGrantRole, { user, role }, options);
  }

  /** @throws ClientError USER_NOT_FOUND, ROLE_NOT_GRANTED */
  revokeRole(user: string, role: string, options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.UserRevokeRole, { name: user, role }, options);
  }

  /** @throws ClientError ROLE_ALREADY_EXIST, ROLE_EMPTY */
  addRole(name: string, options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.RoleAdd, { name }, options);
  }

  /** @throws ClientError ROLE_NOT_FOUND */
  async getRole(name: string, options: CallOptions = {}): Promise<Role> {
    const { perm } = await this.#rpc.unary(AuthService.RoleGet, { role: name }, 'read', callOptions(options));
    const permissions = perm.map(({ permType, key, rangeEnd }) => ({
      access: toAccess(permType),
      range: printable({ key, end: rangeEnd }),
    }));
    return { name, permissions };
  }

  /** The names of all roles, sorted. */
  async listRoles(options: CallOptions = {}): Promise<readonly string[]> {
    return (await this.#rpc.unary(AuthService.RoleList, {}, 'read', callOptions(options))).roles;
  }

  /**
   * Deletes a role and revokes it from all users.
   * @throws ClientError ROLE_NOT_FOUND; INVALID_AUTH_MANAGEMENT for `root` while authentication is enabled
   */
  deleteRole(name: string, options: CallOptions = {}): Promise<Header> {
    return this.#write(AuthService.RoleDelete, { role: name }, options);
  }

  /** @throws ClientError ROLE_NOT_FOUND; INVALID_AUTH_MANAGEMENT for an empty range */
  async grantPermission(
    role: string,
    access: Access,
    keys: KeySelector,
    options: CallOptions = {},
  ): Promise<Header> {
    const { key, end } = toRange(keys);
    checkOptions({ access }, { access: is.oneOf(...Object.keys(PERMISSION_TYPES)) });
    const perm = { permType: PERMISSION_TYPES[access], key, rangeEnd: end };
    return this.#write(AuthService.RoleGrantPermission, { name: role, perm }, options);
  }

  /**
   * @param keys exactly the range that was granted; part of a range cannot be revoked
   * @throws ClientError ROLE_NOT_FOUND, PERMISSION_NOT_GRANTED
   */
  revokePermission(role: string, keys: KeySelector, options: CallOptions = {}): Promise<Header> {
    const { key, end } = toRange(keys);
    return this.#write(AuthService.RoleRevokePermission, { role, key, rangeEnd: end }, options);
  }

  async #write<Q, R extends { header?: ResponseHeader | undefined }>(
    method: UnaryMethod<Q, R>,
    request: Init<Q>,
    options: CallOptions,
  ): Promise<Header> {
    return toHeader((await this.#rpc.unary(method, request, 'write', callOptions(options))).header);
  }
}
