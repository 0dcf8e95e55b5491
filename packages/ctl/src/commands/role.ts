/** role add, delete, get, list, grant-permission and revoke-permission. */
import { between, fromKey, type KeyRange, oneKey, prefix } from '@quorate/client/core';
import { Permission_Type, services } from '@quorate/proto';
import type { FlagValues } from '../args/flags.ts';
import type { Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { authReport, rangeText, roleReport } from '../output/auth.ts';
import { quote } from '../text/go-values.ts';
import { decodeRaw, encodeRaw } from '../text/raw-text.ts';
import { sendChange } from './auth.ts';

const Auth = services['etcdserverpb.Auth'];

export const add: Run = async (context, { args }) => {
  const name = roleName('add', args);
  await sendChange(context, Auth.RoleAdd, { name }, `Role ${name} created`);
};

export const remove: Run = async (context, { args }) => {
  const role = roleName('delete', args);
  await sendChange(context, Auth.RoleDelete, { role }, `Role ${role} deleted`);
};

export const get: Run = async (context, { args }) => {
  const role = roleName('get', args);
  const client = await context.client();
  context.print(roleReport(role, await client.call(Auth.RoleGet, { role }, 'read')));
};

export const list: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('role list command requires no arguments');
  const client = await context.client();
  const response = await client.call(Auth.RoleList, {}, 'read');
  const quoted = response.roles.map((role) => ` ${quote(role)}`).join('');
  context.print(authReport(Auth.RoleList.response, response, response.roles, [`"Roles" :${quoted}\n`]));
};

export const grantPermission: Run = async (context, { args, flags }) => {
  const [name, type, start, endKey] = args;
  if (type === undefined || start === undefined)
    throw badArgs('role grant command requires role name, permission type, and key [endkey] as its argument');
  const permType = new Map(Object.entries(Permission_Type)).get(type.toUpperCase());
  if (permType === undefined) throw badArgs(`invalid permission type: ${type}`);
  const { key, end } = permissionRange(start, endKey, flags);
  const request = { name, perm: { permType, key, rangeEnd: end } };
  await sendChange(context, Auth.RoleGrantPermission, request, `Role ${name} updated`);
};

export const revokePermission: Run = async (context, { args, flags }) => {
  const [role, start, endKey] = args;
  if (start === undefined)
    throw badArgs('role revoke-permission command requires role name and key [endkey] as its argument');
  const { key, end } = permissionRange(start, endKey, flags);
  const keys = end.length === 0 ? `key ${start}` : `range ${rangeText(start, decodeRaw(end))}`;
  const confirmation = `Permission of ${keys} is revoked from role ${role}`;
  await sendChange(context, Auth.RoleRevokePermission, { role, key, rangeEnd: end }, confirmation);
};

function roleName(command: string, args: readonly string[]): string {
  if (args.length !== 1) throw badArgs(`role ${command} command requires role name as its argument`);
  return args[0]!;
}

/** As in etcdctl, an empty `start` stands for the smallest key, a zero byte, and `end` is then ignored. */
function permissionRange(start: string, end: string | undefined, flags: FlagValues): KeyRange {
  const key = encodeRaw(start);
  const [flag, conflicting] = ['prefix', 'from-key'].filter((name) => flags.bool(name));
  if (start !== '' && end !== undefined) {
    if (flag) throw badArgs(`unexpected endkey argument with --${flag} flag`);
    return between(key, encodeRaw(end));
  }
  if (conflicting) throw badArgs('--from-key and --prefix flags are mutually exclusive');
  if (flag) return flag === 'prefix' ? prefix(key) : fromKey(key);
  return oneKey(start === '' ? '\0' : key);
}
