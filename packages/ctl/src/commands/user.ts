/** user add, delete, get, list, passwd, grant-role and revoke-role. */
import { services } from '@quorate/proto';
import type { Run } from '../command.ts';
import { splitUser } from '../connection/credentials.ts';
import { badArgs } from '../exit.ts';
import type { Io } from '../io/io.ts';
import { promptPassword } from '../io/prompt.ts';
import { readLine } from '../io/stdin.ts';
import { authReport, roleReport } from '../output/auth.ts';
import { sendChange } from './auth.ts';

const Auth = services['etcdserverpb.Auth'];

export const add: Run = async (context, { args, flags }) => {
  let name = userName('add', args);
  const noPassword = flags.bool('no-password');
  let password = noPassword ? '' : flags.string('new-user-password');
  if (!noPassword && password === '') {
    if (name.startsWith(':')) throw badArgs('empty user name is not allowed');
    const given = splitUser(name);
    name = given.name;
    password = given.password ?? (await readNewPassword(context.io, name, flags.bool('interactive')));
  }
  await sendChange(
    context,
    Auth.UserAdd,
    { name, password, options: { noPassword } },
    `User ${name} created`,
  );
};

export const remove: Run = async (context, { args }) => {
  const name = userName('delete', args);
  await sendChange(context, Auth.UserDelete, { name }, `User ${name} deleted`);
};

export const get: Run = async (context, { args, flags }) => {
  const name = userName('get', args);
  const client = await context.client();
  const response = await client.call(Auth.UserGet, { name }, 'read');
  if (!flags.bool('detail')) {
    const lines = [`User: ${name}`, ['Roles:', ...response.roles].join(' ')];
    context.print(authReport(Auth.UserGet.response, response, lines));
    return;
  }
  // As in etcdctl, the heading and the blank lines are printed whatever the format.
  context.io.stdout(`User: ${name}\n`);
  for (const role of response.roles) {
    context.io.stdout('\n');
    context.print(roleReport(role, await client.call(Auth.RoleGet, { role }, 'read')));
  }
};

export const list: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('user list command requires no arguments');
  const client = await context.client();
  const response = await client.call(Auth.UserList, {}, 'read');
  context.print(authReport(Auth.UserList.response, response, response.users));
};

export const passwd: Run = async (context, { args, flags }) => {
  const name = userName('passwd', args);
  const password = await readNewPassword(context.io, name, flags.bool('interactive'));
  await sendChange(context, Auth.UserChangePassword, { name, password }, 'Password updated');
};

export const grantRole: Run = async (context, { args }) => {
  if (args.length !== 2) throw badArgs('user grant command requires user name and role name as its argument');
  const [user, role] = args;
  await sendChange(context, Auth.UserGrantRole, { user, role }, `Role ${role} is granted to user ${user}`);
};

export const revokeRole: Run = async (context, { args }) => {
  if (args.length !== 2) throw badArgs('user revoke-role requires user name and role name as its argument');
  const [name, role] = args;
  await sendChange(context, Auth.UserRevokeRole, { name, role }, `Role ${role} is revoked from user ${name}`);
};

function userName(command: string, args: readonly string[]): string {
  if (args.length !== 1) throw badArgs(`user ${command} command requires user name as its argument`);
  return args[0]!;
}

async function readNewPassword(io: Io, name: string, interactive: boolean): Promise<string> {
  // Only the first word counts, so that a script sets the same password with etcdctl and with this program.
  if (!interactive) return /\S+/.exec(await readLine(io.stdin))?.[0] ?? '';
  const password = await promptPassword(io, `Password of ${name}: `);
  if (password === '') throw badArgs('empty password');
  const repeated = await promptPassword(io, `Type password of ${name} again for confirmation: `);
  if (repeated !== password) throw badArgs('given passwords are different');
  return password;
}
