/** Prints the answer of `get` page by page. The output equals that of one response with all the keys. */
import { type KeyValue, RangeResponse } from '@quorate/proto';
import { hex } from '../text/go-values.ts';
import type { Destination } from './destination.ts';
import { displayLine } from './display.ts';
import * as fields from './fields.ts';
import { messageToJson, writeJson } from './json.ts';
import { bytesText, keyValueLines } from './kv.ts';
import { BufferedOutput, type Chunk, type Format } from './report.ts';
import { drawTable } from './table.ts';

type Totals = Pick<RangeResponse, 'more' | 'count'>;

/** The three parts of the output in one format. */
interface RangeLayout {
  start?(header: RangeResponse['header']): void;
  keys(kvs: KeyValue[]): void;
  end?(totals: Totals): void;
}

/** @param pages of which the first has the header and the count, and the last says whether there is more */
export async function printRange(
  context: Destination,
  pages: AsyncIterable<RangeResponse> | Iterable<RangeResponse>,
  valueOnly: boolean,
): Promise<void> {
  const out = new BufferedOutput((piece) => context.io.stdout(piece));
  const layout = layoutOf(context.globals.string('write-out'), { hex: context.hex }, valueOnly, (chunk) =>
    out.add(chunk),
  );
  let count: bigint | undefined;
  let more = false;
  for await (const page of pages) {
    if (count === undefined) layout.start?.(page.header);
    count ??= page.count;
    more = page.more;
    layout.keys(page.kvs);
    out.flush();
    await context.io.drained?.();
  }
  layout.end?.({ more, count: count ?? 0n });
  out.flush();
}

function layoutOf(
  writeOut: string,
  format: Format,
  valueOnly: boolean,
  add: (chunk: Chunk) => void,
): RangeLayout {
  switch (writeOut) {
    case 'fields':
      return {
        start: (header) => add(fields.header(header, format)),
        keys(kvs) {
          for (const kv of kvs) add(fields.keyValue('', kv, format));
        },
        end: ({ more, count }) => add(fields.field('More', more) + fields.field('Count', count)),
      };
    case 'protobuf':
      // Messages that follow each other are read as one.
      return {
        start: (header) => add(RangeResponse.encode({ header })),
        keys: (kvs) => add(RangeResponse.encode({ kvs })),
        end: (totals) => add(RangeResponse.encode(totals)),
      };
    case 'json':
    case 'json-text':
      return jsonLayout(writeOut === 'json-text', add);
    case 'table':
      return tableLayout(format, add);
    default:
      return {
        keys(kvs) {
          for (const kv of kvs)
            (valueOnly ? [bytesText(kv.value, format), '\n'] : keyValueLines(kv, format)).forEach(add);
        },
      };
  }
}

function jsonLayout(asText: boolean, add: (chunk: Chunk) => void): RangeLayout {
  const jsonOf = (part: Partial<RangeResponse>): ReturnType<typeof messageToJson> =>
    messageToJson(RangeResponse.typeName, { ...RangeResponse.empty(), ...part });
  let hasKeys = false;
  return {
    start(header) {
      add('{"header":');
      writeJson(jsonOf({ header }).header ?? {}, add);
    },
    keys(kvs) {
      for (const kv of [jsonOf({ kvs }).kvs ?? []].flat()) {
        add(hasKeys ? ',' : ',"kvs":[');
        hasKeys = true;
        writeJson(kv, add, asText);
      }
    },
    end: ({ more, count }) =>
      add(`${hasKeys ? ']' : ''}${more ? ',"more":true' : ''}${count > 0n ? `,"count":${count}` : ''}}\n`),
  };
}

/** Longer values are cut, since one of them would widen every row. */
const MAX_CELL_LENGTH = 80;

/** The columns' widths depend on all rows, so a table is printed at the end. */
function tableLayout(format: Format, add: (chunk: Chunk) => void): RangeLayout {
  const cell = (bytes: Uint8Array): string =>
    format.hex ? Buffer.from(bytesText(bytes, format)).toString() : displayLine(bytes);
  const cut = (text: string): string =>
    text.length > MAX_CELL_LENGTH ? `${text.slice(0, MAX_CELL_LENGTH - 3).toWellFormed()}...` : text;
  const rows: string[][] = [];
  return {
    keys(kvs) {
      for (const { key, value, version, createRevision, modRevision, lease } of kvs) {
        const numbers = [version, createRevision, modRevision].map(String);
        rows.push([cell(key), cut(cell(value)), ...numbers, lease === 0n ? '' : hex(lease, 16)]);
      }
    },
    end() {
      const header = ['key', 'value', 'version', 'create_revision', 'mod_revision', 'lease'];
      add(drawTable({ header, rows, textColumns: 2 }));
    },
  };
}
