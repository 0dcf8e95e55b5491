/** doctor: checks a cluster, and says what to do about each finding. */
import type { Run } from '../command.ts';
import { examine } from '../doctor/checks.ts';
import { gatherFacts } from '../doctor/facts.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { displayLines } from '../output/display.ts';
import { checkFormat } from '../output/report.ts';
import { painter } from '../output/terminal.ts';

const STYLES = { ok: 'green', note: 'dim', skipped: 'yellow', warning: 'yellow', critical: 'red' } as const;

export const doctor: Run = async (context, { args }) => {
  if (args.length > 0) throw badArgs('doctor takes no arguments');
  checkFormat(context.globals.string('write-out'), ['simple', 'json']);
  const results = examine(await gatherFacts(context));
  const findings = results.flatMap(([check, found]) =>
    found.map(([severity, problem, advice]) => ({ check, severity, problem, advice })),
  );
  const isHealthy = findings.every(({ severity }) => severity === 'note');
  const paint = painter(context.io);
  // A member chooses its own name and URLs.
  const line = (level: keyof typeof STYLES, text: string): string =>
    `${paint(STYLES[level], level.padEnd(8))}  ${displayLines(Buffer.from(text)).join(' ')}\n`;
  context.print({
    simple: () =>
      results.flatMap(([check, found]) =>
        found.length === 0
          ? [line('ok', check)]
          : found.map(([severity, problem, advice]) => line(severity, `${check}: ${problem} ${advice}`)),
      ),
    json: () => ({ healthy: isHealthy, checks: results.map(([check]) => check), findings }),
  });
  if (!isHealthy) throw new CommandError(ExitCode.ERROR, '');
};
