/** Asks for a password without echoing it. */
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { CommandError } from '../exit.ts';
import type { Io } from './io.ts';
import { readLine } from './stdin.ts';

/** The exit code that shells report for a program ended by SIGINT. */
const INTERRUPTED_EXIT = 130;

/**
 * Reads one line. The rest of piped input is left for the next prompt or for the command.
 * @throws CommandError on Ctrl-C
 */
export async function promptPassword(io: Io, prompt: string): Promise<string> {
  // Reading starts first, so that echo is already off when the prompt appears.
  const line = 'isTTY' in io.stdin && io.stdin.isTTY === true ? readHidden(io.stdin) : readLine(io.stdin);
  io.stdout(prompt);
  try {
    return await line;
  } finally {
    io.stdout('\n');
  }
}

async function readHidden(input: NodeJS.ReadableStream): Promise<string> {
  // readline puts the terminal in raw mode and echoes to its output, so that output is discarded.
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input, output, terminal: true });
  try {
    return await new Promise<string>((resolve, reject) => {
      lines.once('line', resolve);
      lines.once('close', () => resolve(''));
      lines.once('SIGINT', () => reject(new CommandError(INTERRUPTED_EXIT, '')));
    });
  } finally {
    lines.close();
  }
}
