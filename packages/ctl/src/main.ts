/** The executable: connects `run` to this process's arguments, streams and exit code. */
import type { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { callErrorText, ExitCode } from './exit.ts';
import { standardOutput } from './io/standard-output.ts';
import { run } from './run.ts';
import { rawArguments } from './text/raw-text.ts';

// Deprecation warnings about our dependencies are of no use to users.
process.noDeprecation = true;

// Node undoes what `nohup` does to the signal. That it has also taken the terminal away still shows.
if (![0, 1, 2].some((descriptor) => isatty(descriptor))) process.on('SIGHUP', () => {});

// Node would open a debugger to all local users. Go programs ignore this signal.
process.on('SIGUSR1', () => {});

const [stdout, stderr] = [standardOutput('stdout'), standardOutput('stderr')];

// Exit quietly on a closed pipe (`quoratectl get ... | head -1`), like other Unix tools. The command may
// have work left, so this is not a success.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(ExitCode.BROKEN_PIPE);
  stderr.write(`Error: ${callErrorText(Object.assign(error, { path: '/dev/stdout' }))}\n`);
  process.exit(ExitCode.ERROR);
});

stderr.on('error', () => {
  // There is nowhere to report this; the exit code still shows whether the command failed.
});

const flush = (stream: Writable): Promise<void> =>
  new Promise((resolve) => stream.write('', () => resolve()));

// If the event loop runs empty before the command has ended, that is no success.
process.exitCode = ExitCode.ERROR;

const ended: Promise<number> = run(rawArguments(process.argv.slice(2)), {
  // Only for commands that read it, since Node makes this pipe non-blocking too.
  get stdin() {
    return process.stdin;
  },
  env: process.env,
  inheritStdio: true,
  terminal: { stdout: isatty(1), stderr: isatty(2) },
  stdout: (bytes) => void stdout.write(bytes),
  stderr: (text) => void stderr.write(text),
  drained: async () => {
    // Even a little, or the output of a program that runs next could land within it.
    if (stdout.writableLength > 0) await flush(stdout);
  },
});
// Flush and exit explicitly, because open standard input or an idle connection would keep the process alive.
void ended.then(async (code) => {
  process.exitCode = code;
  await Promise.all([flush(stdout), flush(stderr)]);
  process.exit();
});
