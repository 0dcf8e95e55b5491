/** ls and tree. */
import { type Child, type Client, prefix as prefixRange } from '@quorate/client/core';
import type { CommandLine, Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { countOf, displayLine } from '../output/display.ts';
import { Listing } from '../output/listing.ts';
import type { Paint } from '../output/terminal.ts';
import { encodeRaw } from '../text/raw-text.ts';

interface Level {
  readonly prefix: Uint8Array;
  readonly separator: Uint8Array;
  /** 0 stands for the current revision. */
  readonly revision: bigint;
}

export const ls: Run = async (context, line) => {
  const { prefix, ...level } = levelOf('ls', line);
  await using listing = new Listing(context);
  for await (const child of (await context.quickClient()).inspect.children(prefix, level))
    await listing.add(recordOf(child), (paint) => `${label(child, child.path, paint)}\n`);
};

export const tree: Run = async (context, line) => {
  const level = levelOf('tree', line);
  const [depth, limit] = [positive(line, 'depth'), positive(line, 'limit')];
  await using listing = new Listing(context);
  const client = await context.quickClient();
  const range = prefixRange(level.prefix);
  const { header, count } = await client.kv.range(range, { countOnly: true, revision: level.revision });
  const root = { path: level.prefix, isFolder: true, keys: count };
  await listing.add(recordOf(root), (paint) => `${label(root, root.path, paint).trimStart()}\n`);
  const revision = level.revision > 0n ? level.revision : BigInt(header.revision);
  await drawBranches({ client, listing, limit, separator: level.separator, revision }, root, depth, '');
};

interface Drawing extends Omit<Level, 'prefix'> {
  readonly client: Client;
  readonly listing: Listing;
  /** The most children that are shown of one folder. */
  readonly limit: number;
}

async function drawBranches(drawing: Drawing, folder: Child, depth: number, indent: string): Promise<void> {
  const { client, listing, limit, separator, revision } = drawing;
  let [shown, keysLeft] = [0, folder.keys];
  for await (const child of client.inspect.children(folder.path, { separator, revision })) {
    keysLeft -= child.keys;
    const [branch, trunk] = keysLeft === 0 ? ['└── ', '    '] : ['├── ', '│   '];
    const name = child.path.subarray(folder.path.length);
    await listing.add(recordOf(child), (paint) => `${indent}${branch}${label(child, name, paint)}\n`);
    if (child.isFolder && depth > 1) await drawBranches(drawing, child, depth - 1, indent + trunk);
    if (++shown === limit) break;
  }
  if (keysLeft === 0) return;
  const rest = `... ${countOf(keysLeft, 'more key')}`;
  await listing.add(
    { prefix: folder.path, omitted: keysLeft },
    (paint) => `${indent}└── ${paint('dim', rest)}\n`,
  );
}

function label({ isFolder, keys }: Child, name: Uint8Array, paint: Paint): string {
  // A key that equals its folder's prefix has no name of its own.
  if (!isFolder) return name.length === 0 ? '""' : displayLine(name);
  return `${paint('blue', displayLine(name))}  ${paint('dim', `(${countOf(keys, 'key')})`)}`;
}

function recordOf({ path, isFolder, keys }: Child): Record<string, Uint8Array | number> {
  return isFolder ? { prefix: path, keys } : { key: path };
}

function levelOf(command: string, line: CommandLine): Level {
  const { args, flags } = line;
  if (args.length > 1) throw badArgs(`${command} takes one prefix`);
  return { prefix: encodeRaw(args[0] ?? ''), separator: separatorOf(line), revision: flags.int('rev') };
}

export function separatorOf({ flags }: CommandLine): Uint8Array {
  const separator = encodeRaw(flags.string('separator'));
  if (separator.length === 0) throw badArgs('--separator must not be empty');
  return separator;
}

export function positive({ flags }: CommandLine, name: string): number {
  if (flags.int(name) < 1n) throw badArgs(`--${name} must be at least 1`);
  return Number(flags.int(name));
}
