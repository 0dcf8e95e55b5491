import type { Renewal } from '@quorate/client/core';
import { hasCode } from '@quorate/client/tools';
import * as wire from '@quorate/proto';
import { type LeaseKeepAliveResponse, services } from '@quorate/proto';
import type { Run } from '../command.ts';
import { connectionProblem } from '../connection/reasons.ts';
import { badArgs, CommandError, callErrorText, ExitCode, parseId } from '../exit.ts';
import * as fields from '../output/fields.ts';
import { type Json, messageToJson } from '../output/json.ts';
import { wireHeader } from '../output/kv.ts';
import { encodings, join, type Report } from '../output/report.ts';
import { hex, parseInt64 } from '../text/go-values.ts';

const Lease = services['etcdserverpb.Lease'];
/** These commands have no time limit of their own. */
const NO_LIMIT = { timeoutMs: Number.POSITIVE_INFINITY };

export const grant: Run = async (context, { args }) => {
  const [word] = args;
  if (word === undefined || args.length !== 1) throw badArgs('lease grant command needs TTL argument');
  let ttl: bigint;
  try {
    ttl = parseInt64(word);
  } catch (error) {
    throw badArgs(`bad TTL (${(error as Error).message})`);
  }
  const client = await context.client();
  const response = await client
    .call(Lease.LeaseGrant, { TTL: ttl }, 'write')
    .catch((error: unknown) =>
      fail(ExitCode.ERROR, `failed to grant lease (${callErrorText(error)})`, error),
    );
  context.print({
    simple: () => [`lease ${hex(response.ID, 16)} granted with TTL(${response.TTL}s)\n`],
    json: () => ({ ...headerJson(response), ID: response.ID, TTL: response.TTL, Error: response.error }),
    fields: (format) =>
      fields.header(response.header, format) +
      fields.leaseId('ID', response.ID, format) +
      fields.field('TTL', response.TTL),
    protobuf: () => wire.LeaseGrantResponse.encode(response),
  });
};

export const revoke: Run = async (context, { args }) => {
  if (args.length !== 1) throw badArgs('lease revoke command needs 1 argument');
  const id = leaseId(args[0]);
  const client = await context.client();
  const response = await client
    .call(Lease.LeaseRevoke, { ID: id }, 'write')
    .catch((error: unknown) =>
      fail(ExitCode.ERROR, `failed to revoke lease (${callErrorText(error)})`, error),
    );
  context.print({
    simple: () => [`lease ${hex(id, 16)} revoked\n`],
    ...encodings(wire.LeaseRevokeResponse, response),
    fields: (format) => fields.header(response.header, format),
  });
};

export const timeToLive: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs('lease timetolive command needs lease ID as argument');
  const request = { ID: leaseId(args[0]), keys: flags.bool('keys') };
  const client = await context.client();
  const response = await client
    .call(Lease.LeaseTimeToLive, request, 'read', NO_LIMIT)
    .catch((error: unknown) => fail(ExitCode.BAD_CONNECTION, callErrorText(error), error));
  const { TTL, grantedTTL, keys } = response;
  const id = hex(request.ID, 16);
  context.print({
    simple: () => {
      if (grantedTTL === 0n && TTL === -1n) return [`lease ${id} already expired\n`];
      const attached = keys.flatMap((key, i) => (i === 0 ? [key] : [' ', key]));
      const tail = request.keys ? [', attached keys([', join(attached), '])'] : [];
      return [`lease ${id} granted with TTL(${grantedTTL}s), remaining(${TTL}s)`, ...tail, '\n'];
    },
    json: () => ({
      ...headerJson(response),
      id: request.ID,
      ttl: TTL,
      'granted-ttl': grantedTTL,
      keys: keys.length === 0 ? null : keys,
    }),
    fields: (format) =>
      fields.header(response.header, format) +
      fields.leaseId('ID', request.ID, format) +
      fields.field('TTL', TTL) +
      fields.field('GrantedTTL', grantedTTL) +
      keys.map((key) => fields.text('Key', key)).join(''),
    protobuf: () => wire.LeaseTimeToLiveResponse.encode(response),
  });
};

export const list: Run = async (context) => {
  const client = await context.client();
  const response = await client
    .call(Lease.LeaseLeases, {}, 'read', NO_LIMIT)
    .catch((error: unknown) => fail(ExitCode.BAD_CONNECTION, callErrorText(error), error));
  const ids = response.leases.map((lease) => lease.ID);
  context.print({
    simple: () => [`found ${ids.length} leases\n`, ...ids.map((id) => `${hex(id, 16)}\n`)],
    json: () => ({ ...headerJson(response), leases: ids.map((id) => ({ id })) }),
    fields: (format) =>
      fields.header(response.header, format) + ids.map((id) => fields.leaseId('ID', id, format)).join(''),
    protobuf: () => wire.LeaseLeasesResponse.encode(response),
  });
};

export const keepAlive: Run = async (context, { args, flags }) => {
  if (args.length !== 1) throw badArgs('lease keep-alive command needs lease ID as argument');
  const id = leaseId(args[0]);
  const client = await context.client();
  if (flags.bool('once')) {
    const renewal = await client.lease
      .keepAliveOnce(id)
      .catch((error: unknown) => fail(ExitCode.BAD_CONNECTION, callErrorText(error), error));
    context.print(keepAliveReport(id, renewal));
    return;
  }
  try {
    for await (const renewal of client.lease.keepAlive(id)) context.print(keepAliveReport(id, renewal));
  } catch (error) {
    // A missing lease and a missed deadline both mean that the lease has ended. Other errors are failures.
    if (!hasCode(error, 'LEASE_NOT_FOUND', 'DEADLINE_EXCEEDED'))
      return fail(ExitCode.BAD_CONNECTION, callErrorText(error), error);
    // etcdctl's sentence alone would send the reader looking for who revoked the lease.
    const problem = connectionProblem(error);
    if (problem !== '') context.io.stderr(`Warning: ${problem}\n`);
  }
  // This sentence would break a reader of any other format.
  if (context.globals.string('write-out') === 'simple')
    context.io.stdout(`lease ${hex(id, 16)} expired or revoked.\n`);
};

function keepAliveReport(id: bigint, renewal: Renewal): Report {
  const response: LeaseKeepAliveResponse = {
    header: wireHeader(renewal.header),
    ID: id,
    TTL: BigInt(renewal.ttlSec),
  };
  return {
    simple: () => [`lease ${hex(id, 16)} keepalived with TTL(${response.TTL})\n`],
    json: () => ({ ...headerJson(response), ID: id, TTL: response.TTL }),
    fields: (format) =>
      fields.header(response.header, format) +
      fields.leaseId('ID', id, format) +
      fields.field('TTL', response.TTL),
    protobuf: () => wire.LeaseKeepAliveResponse.encode(response),
  };
}

/** etcdctl flattens the header's fields into lease responses. */
function headerJson(response: { header: wire.ResponseHeader | undefined }): { [name: string]: Json } {
  return response.header ? messageToJson(wire.ResponseHeader.typeName, response.header) : {};
}

function leaseId(word: string | undefined): bigint {
  return parseId('lease ID arg', () => parseInt64(word ?? '', 16));
}

function fail(exitCode: number, message: string, cause: unknown): never {
  throw new CommandError(exitCode, message, { cause });
}
