/** The streams and the environment that a command line runs with. */

export interface Io {
  readonly stdin: NodeJS.ReadableStream;
  readonly env: NodeJS.ProcessEnv;
  stdout(bytes: string | Uint8Array): void;
  stderr(text: string): void;
  /** Resolves once what was given to `stdout` is written. */
  drained?(): Promise<void>;
  /** Which streams are terminals, and so get colour and progress. Default: neither. */
  readonly terminal?: { readonly stdout: boolean; readonly stderr: boolean };
  /** Interrupts long-running commands. Default: SIGINT and SIGTERM. */
  readonly interrupt?: AbortSignal;
  /** Programs that a command runs write to this process's own streams, not to `stdout` and `stderr` above. */
  readonly inheritStdio?: boolean;
}
