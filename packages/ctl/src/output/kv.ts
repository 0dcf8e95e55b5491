/** Answers of the KV service. A transaction prints the answers inside it with the same functions. */

import type { Header, KeyValue } from '@quorate/client/core';
import * as wire from '@quorate/proto';
import { escapeBytes } from '../text/go-values.ts';
import * as fields from './fields.ts';
import type { Chunk, Format, Report } from './report.ts';
import { encodings } from './report.ts';

/** Bytes as they are, or as `\x66\x6f`. */
export function bytesText(bytes: Uint8Array, { hex }: Format): Chunk {
  return hex ? escapeBytes(bytes) : bytes;
}

export function keyValueLines(kv: wire.KeyValue, format: Format): Chunk[] {
  return [bytesText(kv.key, format), '\n', bytesText(kv.value, format), '\n'];
}

function rangeLines(response: wire.RangeResponse, format: Format): Chunk[] {
  return response.kvs.flatMap((kv) => keyValueLines(kv, format));
}

function putLines(response: wire.PutResponse, format: Format): Chunk[] {
  return ['OK\n', ...(response.prevKv ? keyValueLines(response.prevKv, format) : [])];
}

function deleteLines(response: wire.DeleteRangeResponse, format: Format): Chunk[] {
  return [`${response.deleted}\n`, ...response.prevKvs.flatMap((kv) => keyValueLines(kv, format))];
}

function txnLines(response: wire.TxnResponse, format: Format): Chunk[] {
  const answers = response.responses.map((op): Chunk[] => {
    if (op.responsePut) return putLines(op.responsePut, format);
    if (op.responseRange) return rangeLines(op.responseRange, format);
    if (op.responseDeleteRange) return deleteLines(op.responseDeleteRange, format);
    return op.responseTxn ? txnLines(op.responseTxn, format) : [];
  });
  // `push(...lines)` could exceed the engine's limit on the number of arguments.
  return [response.succeeded ? 'SUCCESS\n' : 'FAILURE\n', ...answers.flatMap((lines) => ['\n', ...lines])];
}

function rangeFields(response: wire.RangeResponse, format: Format): string[] {
  return [
    fields.header(response.header, format),
    ...response.kvs.map((kv) => fields.keyValue('', kv, format)),
    fields.field('More', response.more),
    fields.field('Count', response.count),
  ];
}

function putFields(response: wire.PutResponse, format: Format): string[] {
  const previous = response.prevKv ? [fields.keyValue('Prev', response.prevKv, format)] : [];
  return [fields.header(response.header, format), ...previous];
}

function deleteFields(response: wire.DeleteRangeResponse, format: Format): string[] {
  return [
    fields.header(response.header, format),
    fields.field('Deleted', response.deleted),
    ...response.prevKvs.map((kv) => fields.keyValue('Prev', kv, format)),
  ];
}

function txnFields(response: wire.TxnResponse, format: Format): string[] {
  const inner = response.responses.flatMap((op): string[] => {
    if (op.responsePut) return putFields(op.responsePut, format);
    if (op.responseRange) return rangeFields(op.responseRange, format);
    if (op.responseDeleteRange) return deleteFields(op.responseDeleteRange, format);
    return op.responseTxn ? txnFields(op.responseTxn, format) : [];
  });
  return [fields.header(response.header, format), fields.field('Succeeded', response.succeeded), ...inner];
}

export function putReport(response: wire.PutResponse): Report {
  return {
    simple: (format) => putLines(response, format),
    ...encodings(wire.PutResponse, response),
    fields: (format) => putFields(response, format),
  };
}

export function deleteReport(response: wire.DeleteRangeResponse): Report {
  return {
    simple: (format) => deleteLines(response, format),
    ...encodings(wire.DeleteRangeResponse, response),
    fields: (format) => deleteFields(response, format),
  };
}

export function txnReport(response: wire.TxnResponse): Report {
  return {
    simple: (format) => txnLines(response, format),
    ...encodings(wire.TxnResponse, response),
    fields: (format) => txnFields(response, format),
  };
}

/** The message that the client has made this from. */
export function wireKeyValue(kv: KeyValue): wire.KeyValue {
  const [createRevision, modRevision] = [BigInt(kv.createRevision), BigInt(kv.modRevision)];
  return { ...kv, createRevision, modRevision, version: BigInt(kv.version) };
}

export function wireHeader(header: Header): wire.ResponseHeader {
  return { ...header, revision: BigInt(header.revision), raftTerm: BigInt(header.raftTerm) };
}
