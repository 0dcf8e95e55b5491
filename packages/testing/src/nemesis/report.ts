/** Summaries of one run and of several. */
import { type NemesisReport, struckIn } from './run.ts';

export function describeReport(report: NemesisReport): string {
  const {
    options,
    ok,
    failed,
    unknown,
    kills,
    leaderChanges,
    revisions,
    resumes,
    faults,
    violations,
    shortfalls,
  } = report;
  const struck = Object.entries(faults).map(([name, { tried, fired }]) => `${name} ${fired}/${tried}`);
  return [
    `${options.kind} x${options.size}, seed ${options.seed}, ${options.faultCount} faults: ${violations.length === 0 ? 'no violation' : `${violations.length} VIOLATIONS`}`,
    `  calls: ${ok} answered, ${failed} refused, ${unknown} unknown; ${revisions} revisions; ${resumes} watches resumed`,
    `  ${kills} kills, ${leaderChanges} leader changes; faults that struck: ${struck.join(', ')}`,
    ...shortfalls.map((shortfall) => `  TOO LITTLE: ${shortfall}`),
    ...violations.slice(0, 20).map(({ rule, detail }) => `  ${rule}: ${detail.slice(0, 500)}`),
    ...(report.kept === null ? [] : [`  history: ${report.kept}`]),
  ].join('\n');
}

export function summary(reports: readonly NemesisReport[]): string {
  const sum = (of: (report: NemesisReport) => number) =>
    reports.reduce((total, report) => total + of(report), 0);
  return [
    `${reports.length} runs:`,
    `${sum((r) => r.ok)} calls answered, ${sum((r) => struckIn(r.faults))} faults, ${sum((r) => r.kills)} kills,`,
    `${sum((r) => r.leaderChanges)} leader changes, ${sum((r) => r.violations.length)} violations`,
  ].join(' ');
}
