/** move-leader and downgrade. */
import * as wire from '@quorate/proto';
import { DowngradeRequest_DowngradeAction as Action, services } from '@quorate/proto';
import type { CommandLine, Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import { encodings } from '../output/report.ts';
import { hex, parseUint64 } from '../text/go-values.ts';

const { MoveLeader, Status, Downgrade } = services['etcdserverpb.Maintenance'];

export const moveLeader: Run = async (context, { args }) => {
  const [word] = args;
  if (word === undefined || args.length !== 1) throw badArgs('move-leader command needs 1 argument');
  let target: bigint;
  try {
    target = parseUint64(word);
  } catch (error) {
    throw badArgs((error as Error).message);
  }
  const endpoints = await context.endpoints();
  for (const endpoint of endpoints) {
    const client = await context.client([endpoint]);
    const { header, leader } = await client.call(Status, {}, 'read');
    if (header?.memberId !== leader) continue;
    const response = await client.call(MoveLeader, { targetID: target }, 'write');
    context.print({
      simple: () => [`Leadership transferred from ${hex(leader)} to ${hex(target)}\n`],
      ...encodings(wire.MoveLeaderResponse, response),
    });
    return;
  }
  throw badArgs(`no leader endpoint given at [${endpoints.join(' ')}]`);
};

/** Its form is left to the server, which also takes `3.6.0`. */
function targetVersion(args: readonly string[]): string {
  const [version] = args;
  if (version === undefined) throw badArgs('TARGET_VERSION not provided');
  if (args.length > 1) throw badArgs('too many arguments');
  if (version === '') throw badArgs('target version not provided');
  return version;
}

const downgrade =
  (name: string, action: number): Run =>
  async (context: Context, { args }: CommandLine) => {
    const version = action === Action.CANCEL ? '' : targetVersion(args);
    const client = await context.client();
    const response = await client.call(Downgrade, { action, version }, 'write');
    context.print({
      simple: () => [`Downgrade ${name} success, cluster version ${response.version}\n`],
      ...encodings(wire.DowngradeResponse, response),
    });
  };

export const downgradeValidate = downgrade('validate', Action.VALIDATE);
export const downgradeEnable = downgrade('enable', Action.ENABLE);
export const downgradeCancel = downgrade('cancel', Action.CANCEL);
