/**
 * Starts threads apart from the program that hosts them. By default a worker inherits all of Node's options,
 * so it would run the host's preloads (`--import`) again, and fail on entry options such as `--input-type`.
 */
import { Worker, type WorkerOptions } from 'node:worker_threads';

/** The options that a thread keeps. Those of V8 hold for the whole process anyway. */
const INHERITED = [
  // How modules are found and read.
  /^(-C|--conditions|--preserve-symlinks|--experimental-(strip|transform)-types)\b/,
  // Yarn's Plug'n'Play finds packages by means of preloads.
  /^(-r|--require|--experimental-loader)\b.*\.pnp\.(cjs|loader\.mjs)$/,
  // Without these, the thread would be outside the permission model.
  /^--(permission|experimental-permission|allow-(fs|addons|worker|net))\b/,
  // Diagnostics.
  /^--(no-warnings|disable-warning|enable-source-maps|cpu-prof|heap-prof)\b/,
];

/**
 * A thread dies at its start if the working folder has been deleted, because Node's first call of
 * `process.cwd` throws. With any preload, that call is made where Node expects the error.
 */
const EMPTY_PRELOAD = ['--require', 'node:path'];

const NO_THREADS =
  'cannot start a thread (EAGAIN): raise "ulimit -u", TasksMax under systemd, or the pids limit of the container';

export function startWorker(file: URL, options: WorkerOptions): Worker {
  const { NODE_OPTIONS = '', ...env } = process.env;
  const execArgv = [...EMPTY_PRELOAD, ...inheritedOptions(NODE_OPTIONS, process.execArgv)];
  try {
    return new Worker(file, { ...options, env, execArgv });
  } catch (cause) {
    // Node's whole message is this word.
    if ((cause as Error).message !== 'EAGAIN') throw cause;
    throw new Error(NO_THREADS, { cause });
  }
}

export function inheritedOptions(nodeOptions: string, execArgv: readonly string[]): string[] {
  return groupByOption([...splitWords(nodeOptions), ...execArgv])
    .filter((option) => INHERITED.some((pattern) => pattern.test(option.join(' '))))
    .flat();
}

/** Splits as Node does: at spaces outside double quotes, inside which a backslash escapes. */
function splitWords(text: string): string[] {
  const words = text.match(/("(\\.|[^"\\])*"|[^ "])+/g) ?? [];
  return words.map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"/g, (_, quoted: string) => quoted.replace(/\\(.)/g, '$1')),
  );
}

/** Keeps each option with its value, which may be a word of its own. */
function groupByOption(words: readonly string[]): string[][] {
  const options: string[][] = [];
  for (const word of words) {
    if (word.startsWith('-')) options.push([word]);
    else options.at(-1)?.push(word);
  }
  return options;
}
