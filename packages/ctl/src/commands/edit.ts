/** edit: changes a value in the user's editor, and saves it only if nobody else has changed the key. */
import { isUtf8 } from 'node:buffer';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, compare, type KeyValue, op, toBytes, toText } from '@quorate/client/core';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs, CommandError, ExitCode, exitStatusText } from '../exit.ts';
import { survivingSignals } from '../io/interrupt.ts';
import { startProgram } from '../io/program.ts';
import { isConfirmed } from '../io/stdin.ts';
import { displayLine, displayLines } from '../output/display.ts';
import { painter } from '../output/terminal.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { doubtAbout, inFormOf } from './edited-text.ts';

export const edit: Run = async (context, { args }) => {
  if (args.length !== 1) throw badArgs('edit takes one key');
  const key = encodeRaw(args[0]!);
  const client = await context.client();
  const original = await client.kv.get(key);
  const before = original?.value ?? new Uint8Array();
  if (!isText(before))
    throw new CommandError(ExitCode.ERROR, `${displayLine(key)} holds binary data; use export and import`);
  // Only this user can enter the folder. The key's extension lets the editor highlight the syntax.
  const folder = await mkdtemp(join(tmpdir(), 'quoratectl-'));
  const file = join(folder, `value${/\.\w{1,8}$/.exec(args[0]!)?.[0] ?? ''}`);
  let keepsFile = false;
  try {
    await writeFile(file, before);
    await runEditor(context, file);
    const saved = await readFile(file);
    keepsFile = true;
    if (!isText(saved))
      throw new CommandError(
        ExitCode.ERROR,
        'the editor did not save the file as UTF-8 text; nothing was saved',
      );
    const after = inFormOf(toText(before), toText(saved));
    keepsFile = after !== toText(before);
    if (!keepsFile) return context.io.stdout('No changes\n');
    const doubt = doubtAbout(toText(before), after);
    if (doubt !== null && !(await isConfirmed(context.io, `${displayLine(toBytes(doubt))}\nSave it anyway?`)))
      throw new CommandError(ExitCode.ERROR, 'nothing was saved');
    await save(context, client, key, original, toBytes(after));
    keepsFile = false;
    context.io.stdout('OK\n');
  } finally {
    if (keepsFile) context.io.stderr(`Your version is kept in ${file}\n`);
    else await rm(folder, { recursive: true, force: true });
  }
};

/** As in git, the variable is a shell command, so it may have arguments. */
async function runEditor(context: Context, file: string): Promise<void> {
  const { env, inheritStdio } = context.io;
  const isWindows = process.platform === 'win32';
  const editor = env.VISUAL || env.EDITOR || (isWindows ? 'notepad' : 'vi');
  const command = `${editor} ${isWindows ? '"%QUORATECTL_FILE%"' : '"$QUORATECTL_FILE"'}`;
  const child = await startProgram(command, [], {
    shell: true,
    env: { ...env, QUORATECTL_FILE: file },
    stdio: inheritStdio ? 'inherit' : 'ignore',
  });
  if (typeof child === 'string') throw new CommandError(ExitCode.ERROR, child);
  const [code, signal] = await survivingSignals(context, () => once(child, 'exit'));
  if (code !== 0)
    throw new CommandError(ExitCode.ERROR, `${editor}: ${exitStatusText(code, signal)}; nothing was saved`);
}

function isText(bytes: Uint8Array): boolean {
  return isUtf8(bytes) && !bytes.includes(0);
}

async function save(
  { io }: Context,
  client: Client,
  key: Uint8Array,
  original: KeyValue | null,
  value: Uint8Array,
): Promise<void> {
  const { succeeded } = await client.kv
    .txn()
    .if(compare.modRevision(key, '=', original?.modRevision ?? 0))
    .do(op.put(key, value, { lease: original?.lease ?? 0n }))
    .commit();
  if (succeeded) return;
  const current = await client.kv.get(key);
  const paint = painter(io, 'stderr');
  const show = (title: string, shown?: Uint8Array): void =>
    io.stderr(`${[paint('bold', title), ...(shown ? displayLines(shown) : [])].join('\n    ')}\n`);
  if (current === null) show('In the store: the key has been deleted.');
  else show(`In the store, since revision ${current.modRevision}:`, current.value);
  show('Yours:', value);
  throw new CommandError(
    ExitCode.ERROR,
    `${displayLine(key)} changed while you edited it; nothing was saved`,
  );
}
