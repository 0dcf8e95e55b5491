/** console: serves the web console on loopback, with this command's endpoints and credentials. */
import { X509Certificate } from 'node:crypto';
import type { ConnectOptions } from '@quorate/client/core';
import { untilAborted } from '@quorate/client/tools';
import type { Run } from '../command.ts';
import { readMetrics } from '../connection/metrics.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';

export const serveConsole: Run = async (context, { args, flags }) => {
  if (args.length > 0) throw badArgs('console takes no arguments');
  const port = Number(flags.int('port'));
  if (port < 0 || port > 65_535) throw badArgs('--port must be between 0 and 65535');
  const { startProxy } = await loadProxy();
  // A wrong address, certificate or password is easier to mend here than from a page.
  // Unlike most calls, this one needs no leader, whose loss the page has to show.
  await (await context.client()).maintenance.status().catch((error) => {
    if (!error.fromServer) throw error;
  });
  const connect = await context.connectOptions(await context.endpoints());
  const proxy = await startProxy({
    connect,
    port,
    isReadOnly: flags.bool('read-only'),
    user: userOf(connect),
    readMetrics: (url) => readMetrics(url, connect.tls),
  });
  using interrupt = interruption(context);
  context.io.stdout(`${proxy.url}\n`);
  context.io.stderr('Open this address, and keep it to yourself: it has your rights. Ctrl-C ends it.\n');
  await untilAborted(interrupt.signal);
  await proxy.close();
};

/** The console's package is optional, so that the command line alone stays small. */
async function loadProxy(): Promise<typeof import('@quorate/console/proxy')> {
  try {
    return await import('@quorate/console/proxy');
  } catch (cause) {
    if (!String((cause as NodeJS.ErrnoException).code).endsWith('MODULE_NOT_FOUND')) throw cause;
    const remedy =
      'install the package @quorate/console beside @quorate/ctl, or the package quorate, which has both';
    throw new CommandError(ExitCode.ERROR, `this command needs the console: ${remedy}`, { cause });
  }
}

/** Empty if there are no credentials, or only a token. */
function userOf({ auth, tls }: ConnectOptions): string {
  if (auth !== undefined) return 'username' in auth ? auth.username : '';
  if (tls?.cert === undefined) return '';
  const { CN } = new X509Certificate(tls.cert).toLegacyObject().subject ?? {};
  return [CN].flat().at(-1) ?? '';
}
