/** make-mirror: copies keys to another cluster, and goes on copying what changes until it is ended. */
import { mirror } from '@quorate/client/core';
import type { Run } from '../command.ts';
import { badArgs, CommandError, callErrorText, ExitCode } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';
import { countOf } from '../output/display.ts';
import { Progress } from '../output/terminal.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { otherClusterOptions } from './other-cluster.ts';

/** How often the number of copied keys is printed, as in etcdctl. */
const REPORT_MS = 30_000;

export const makeMirror: Run = async (context, line) => {
  const { args, flags } = line;
  const [endpoint] = args;
  if (endpoint === undefined || args.length !== 1)
    throw badArgs('make-mirror takes one destination argument');
  const cut = flags.bool('no-dest-prefix');
  const destinationPrefix = flags.string('dest-prefix');
  if (cut && destinationPrefix !== '')
    throw badArgs('`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one');
  const options = await otherClusterOptions(context.io, endpoint, flags, 'dest', 'Destination Password: ');
  const destination = await context.connect(options, { login: true });
  const source = await context.client();
  using interrupt = interruption(context);
  let total = 0;
  using progress = new Progress(context.io, 'Mirroring');
  const print = (): void => {
    progress.clear();
    context.io.stdout(`${total}\n`);
  };
  const timer = setInterval(print, REPORT_MS);
  try {
    // A wrong address fails here, since the mirror would wait for it.
    for (const { cluster } of [source, destination])
      await cluster.memberList({ serializable: true, signal: interrupt.signal });
    const steps = mirror(source, destination, {
      prefix: encodeRaw(flags.string('prefix')),
      // In etcdctl, 1 also begins with a copy, and so works after a compaction.
      revision: flags.int('rev') > 1 ? Number(flags.int('rev')) : 0,
      maxTxnOps: Number(flags.int('max-txn-ops')),
      signal: interrupt.signal,
      ...(cut || destinationPrefix !== '' ? { destinationPrefix: encodeRaw(destinationPrefix) } : {}),
    });
    for await (const { keys, revision } of steps) {
      total += keys;
      progress.update(
        `${countOf(total, 'key')}, ${revision === 0 ? 'first copy' : `at revision ${revision}`}`,
      );
    }
  } catch (error) {
    if (!interrupt.signal.aborted)
      throw new CommandError(ExitCode.ERROR, callErrorText(error), { cause: error });
  } finally {
    clearInterval(timer);
  }
  // Unlike etcdctl, also print the final total.
  print();
};
