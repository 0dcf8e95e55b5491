/** auth enable, disable and status, and the helper that the user and role commands share. */
import { ClientError } from '@quorate/client/core';
import { type Init, services, type UnaryMethod } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import { type AuthResponse, authReport } from '../output/auth.ts';

const { AuthStatus } = services['etcdserverpb.Auth'];

/** Creates the role `root` and grants it to the user `root` if that is all that is missing. */
export const enable: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('auth enable command does not accept any arguments');
  const { auth } = await context.client();
  try {
    await auth.enable();
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'ROOT_ROLE_NOT_EXIST') throw error;
    await auth.addRole('root');
    await auth.grantRole('root', 'root');
    await auth.enable();
  }
  context.io.stdout('Authentication Enabled\n');
};

export const disable: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('auth disable command does not accept any arguments');
  const { auth } = await context.client();
  await auth.disable();
  context.io.stdout('Authentication Disabled\n');
};

export const status: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('auth status command does not accept any arguments');
  const client = await context.client();
  const response = await client.call(AuthStatus, {}, 'read');
  const lines = [`Authentication Status: ${response.enabled}`, `AuthRevision: ${response.authRevision}`];
  context.print(authReport(AuthStatus.response, response, lines));
};

/** Sends one change to a user or a role, and prints `confirmation` or the response. */
export async function sendChange<Q, R extends AuthResponse>(
  context: Context,
  method: UnaryMethod<Q, R>,
  request: Init<Q>,
  confirmation: string,
): Promise<void> {
  const client = await context.client();
  const response = await client.call(method, request, 'write');
  context.print(authReport(method.response, response, [confirmation], []));
}
