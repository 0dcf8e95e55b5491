/** The executable: connects `run` to this process's arguments, streams and exit code. */
import { ExitCode } from './exit.ts';
import { rawArguments } from './raw-text.ts';
import { run } from './run.ts';

// Deprecation warnings about our dependencies are of no use to users.
process.noDeprecation = true;

// Exit quietly on a closed pipe (`quoratectl get ... | head -1`), like other Unix tools. The command may
// have work left, so this is not a success.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  process.exit(error.code === 'EPIPE' ? ExitCode.BROKEN_PIPE : ExitCode.ERROR);
});

process.stderr.on('error', () => {
  // There is nowhere to report this; the exit code still shows whether the command failed.
});

const flush = (): Promise<void> => new Promise((resolve) => process.stdout.write('', () => resolve()));

process.exitCode = await run(rawArguments(process.argv.slice(2)), {
  stdin: process.stdin,
  env: process.env,
  inheritStdio: true,
  stdout: (bytes) => void process.stdout.write(bytes),
  stderr: (text) => void process.stderr.write(text),
  drained: async () => {
    if (process.stdout.writableNeedDrain) await flush();
  },
});
// Flush and exit explicitly, because open standard input or an idle connection would keep the process alive.
await flush();
process.exit();
