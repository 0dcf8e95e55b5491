/** member list. */
import * as wire from '@quorate/proto';
import { services } from '@quorate/proto';
import type { Run } from '../command.ts';
import { CommandError, ExitCode } from '../exit.ts';
import * as fields from '../output/fields.ts';
import { type Json, messageToJson } from '../output/json.ts';
import type { Format } from '../output/report.ts';
import { hex } from '../text/go-values.ts';

export const list: Run = async (context, { flags }) => {
  const consistency = flags.string('consistency');
  if (consistency !== 'l' && consistency !== 's')
    throw new CommandError(ExitCode.BAD_FEATURE, `unknown consistency flag ${JSON.stringify(consistency)}`);
  const client = await context.client();
  const request = { linearizable: consistency === 'l' };
  const response = await client.call(services['etcdserverpb.Cluster'].MemberList, request, 'read');
  const rows = response.members.map(memberRow);
  context.print({
    simple: () => rows.map((row) => `${row.join(', ')}\n`),
    json: (format) => membersJson(wire.MemberListResponse.typeName, response, format),
    fields: (format) =>
      fields.header(response.header, format) +
      response.members
        .map(
          (member) =>
            fields.id('ID', member.ID, format) +
            fields.text('Name', member.name) +
            member.peerURLs.map((url) => fields.text('PeerURL', url)).join('') +
            member.clientURLs.map((url) => fields.text('ClientURL', url)).join('') +
            `${fields.field('IsLearner', member.isLearner)}\n`,
        )
        .join(''),
    table: () => ({ header: ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'], rows }),
    protobuf: () => wire.MemberListResponse.encode(response),
  });
};

function memberRow(member: wire.Member): string[] {
  const status = member.name === '' ? 'unstarted' : 'started';
  const [peers, clients] = [member.peerURLs.join(','), member.clientURLs.join(',')];
  return [hex(member.ID), status, member.name, peers, clients, `${member.isLearner}`];
}

/** Only the member commands heed `--hex` in JSON. */
export function membersJson(typeName: string, response: object, format: Format): Json {
  const json = messageToJson(typeName, response);
  return format.hex ? withHexIds(json) : json;
}

const ID_NAMES = new Set(['cluster_id', 'member_id', 'ID']);

/** Replaces every ID with its hex string. */
function withHexIds(json: Json): Json {
  if (Array.isArray(json)) return json.map(withHexIds);
  if (json === null || typeof json !== 'object') return json;
  return Object.fromEntries(
    Object.entries(json).map(([name, value]) => [
      name,
      ID_NAMES.has(name) && typeof value === 'bigint' ? hex(value) : withHexIds(value as Json),
    ]),
  );
}
