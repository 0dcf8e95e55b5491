/**
 * Output formats. A command provides one renderer per format that it supports; other formats fail with
 * etcdctl's error message.
 */

import type { Codec, Init } from '@quorate/proto';
import { CommandError, ExitCode } from '../exit.ts';
import { type Json, messageToJson, writeJson } from './json.ts';
import { drawTable, type Table } from './table.ts';

/** Text and raw bytes: keys and values go out as they are. */
export type Chunk = string | Uint8Array;

export interface Format {
  /** Bytes as `\x66\x6f`, ids as hex. */
  readonly hex: boolean;
}

export interface Report {
  readonly simple: (format: Format) => readonly Chunk[];
  readonly json?: (format: Format) => Json;
  readonly fields?: (format: Format) => string | readonly string[];
  readonly table?: (format: Format) => Table;
  readonly protobuf?: () => Uint8Array;
}

/** The formats in which a message prints as it is. */
export function encodings<Message extends object>(
  codec: Codec<Message>,
  message: Message,
): Pick<Report, 'json' | 'protobuf'> {
  return {
    json: () => messageToJson(codec.typeName, message),
    protobuf: () => codec.encode(message as Init<Message>),
  };
}

/** Small chunks go out together, in pieces of about this length. */
const PIECE_LENGTH = 64 * 1024;

/** @param emit receives the output in pieces, since the whole may exceed the maximum string length */
export function render(
  report: Report,
  writeOut: string,
  format: Format,
  emit: (piece: Uint8Array) => void,
): void {
  const out = new BufferedOutput(emit);
  switch (writeOut) {
    case 'simple':
      for (const chunk of report.simple(format)) out.add(chunk);
      break;
    case 'json':
    case 'json-text':
      writeJson(supported(report.json, writeOut)(format), (text) => out.add(text), writeOut === 'json-text');
      out.add('\n');
      break;
    case 'fields':
      for (const text of [supported(report.fields, writeOut)(format)].flat()) out.add(text);
      break;
    case 'table':
      out.add(drawTable(supported(report.table, writeOut)(format)));
      break;
    case 'protobuf':
      out.add(supported(report.protobuf, writeOut)());
      break;
    default:
      throw new CommandError(ExitCode.BAD_FEATURE, 'unsupported output format');
  }
  out.flush();
}

export class BufferedOutput {
  readonly #emit: (piece: Uint8Array) => void;
  #chunks: Chunk[] = [];
  #length = 0;

  constructor(emit: (piece: Uint8Array) => void) {
    this.#emit = emit;
  }

  add(chunk: Chunk): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length >= PIECE_LENGTH) this.flush();
  }

  flush(): void {
    if (this.#length > 0) this.#emit(join(this.#chunks));
    this.#chunks = [];
    this.#length = 0;
  }
}

const FORMATS = ['simple', 'json', 'json-text', 'fields', 'table', 'protobuf'];

/** Refuses an unknown `--write-out`, or one that is not in `formats`, before anything is sent. */
export function checkFormat(writeOut: string, formats: readonly string[] = FORMATS): void {
  if (!FORMATS.includes(writeOut)) throw new CommandError(ExitCode.BAD_FEATURE, 'unsupported output format');
  if (!formats.includes(writeOut === 'json-text' ? 'json' : writeOut)) throw notSupported(writeOut);
}

function supported<T>(part: T | undefined, writeOut: string): T {
  if (part === undefined) throw notSupported(writeOut);
  return part;
}

function notSupported(writeOut: string): CommandError {
  return new CommandError(ExitCode.BAD_FEATURE, `${writeOut} not supported as output format`);
}

export function join(chunks: readonly Chunk[]): Uint8Array {
  return Buffer.concat(chunks.map((chunk) => (typeof chunk === 'string' ? Buffer.from(chunk) : chunk)));
}
