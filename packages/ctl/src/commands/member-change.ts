/** member add, remove, update and promote. `member-replace.ts` combines them. */
import { startEnvironment } from '@quorate/client/tools';
import * as wire from '@quorate/proto';
import { services } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, parseId } from '../exit.ts';
import { hex, parseUint64, quote } from '../text/go-values.ts';
import { membersJson } from './member.ts';

const { MemberAdd, MemberRemove, MemberUpdate, MemberPromote, MemberList } = services['etcdserverpb.Cluster'];

export const add: Run = async (context, { args, flags }) => {
  const [name] = args;
  if (name === undefined) throw badArgs('member name not provided');
  if (args.length > 1) {
    const urls = args.filter((word) => word.toLowerCase().startsWith('http'));
    throw badArgs(`too many arguments${urls.map((url) => `, did you mean --peer-urls=${url}`).join('')}`);
  }
  const peerURLs = peerUrls(flags.string('peer-urls'));
  const isLearner = flags.bool('learner');
  const client = await context.client();
  const response = await client.call(MemberAdd, { peerURLs, isLearner }, 'write');
  const id = response.member?.ID ?? 0n;
  context.print({
    simple: () => [
      `Member ${padded(id)} added${isLearner ? ' as learner' : ''} to cluster ${clusterOf(response)}\n`,
    ],
    json: (format) => membersJson(wire.MemberAddResponse.typeName, response, format),
    protobuf: () => wire.MemberAddResponse.encode(response),
  });
  if (context.globals.string('write-out') === 'simple') {
    // The member that answered knows the new one; another may not yet.
    context.io.stdout(`\n${startEnvironment(name, id, peerURLs, response.members, quote)}`);
  }
};

export const remove: Run = async (context, { args }) => {
  const id = memberId(args);
  const client = await context.client();
  const response = await client.call(MemberRemove, { ID: id }, 'write');
  print(context, 'removed from', id, wire.MemberRemoveResponse, response);
};

export const update: Run = async (context, { args, flags }) => {
  const id = memberId(args);
  const peerURLs = peerUrls(flags.string('peer-urls'));
  const client = await context.client();
  const response = await client.call(MemberUpdate, { ID: id, peerURLs }, 'write');
  print(context, 'updated in', id, wire.MemberUpdateResponse, response);
};

export const promote: Run = async (context, { args }) => {
  const id = memberId(args);
  const client = await context.client();
  const response = await client.call(MemberPromote, { ID: id }, 'write');
  print(context, 'promoted in', id, wire.MemberPromoteResponse, response);
};

interface Changed {
  readonly header: wire.ResponseHeader | undefined;
  readonly members: readonly wire.Member[];
}

function print<T extends Changed>(
  context: Context,
  what: string,
  id: bigint,
  codec: wire.Codec<T>,
  response: T,
): void {
  context.print({
    simple: () => [`Member ${padded(id)} ${what} cluster ${clusterOf(response)}\n`],
    json: (format) => membersJson(codec.typeName, response, format),
    protobuf: () => codec.encode(response as never),
  });
}

function clusterOf({ header }: Pick<Changed, 'header'>): string {
  return padded(header?.clusterId ?? 0n);
}

/** Go's `%16x`: padded with spaces. */
export function padded(id: bigint): string {
  return hex(id).padStart(16);
}

function memberId(args: readonly string[]): bigint {
  const [word] = args;
  if (word === undefined || args.length !== 1) throw badArgs('member ID is not provided');
  return parseId('member ID arg', () => parseUint64(word));
}

export function peerUrls(text: string): string[] {
  if (text === '') throw badArgs('member peer urls not provided');
  return text.split(',');
}

/** Fetches the current member list. */
export async function listMembers(context: Context): Promise<readonly wire.Member[]> {
  const client = await context.client();
  return (await client.call(MemberList, { linearizable: true }, 'read')).members;
}
