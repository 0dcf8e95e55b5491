/** Writes the pages that list every flag and every metric, from the tables that the server itself reads. */
import { writeFileSync } from 'node:fs';
import { FLAGS } from '../packages/server/src/config/flags.ts';
import { METRICS } from '../packages/server/src/http/metrics/catalogue.ts';

const ORIGIN = 'This page is made from the code by `node scripts/reference-tables.mjs`.';
const SUPPORT = { used: '', ignored: '**No effect.** ', refused: '**Refused.** ' };

const code = (text) => (text === '' ? '' : `\`${text.replaceAll('|', '\\|')}\``);
const plain = (text) => text.replaceAll(/[\\|*<[`]/g, '\\$&');

function section(title, columns, rows) {
  const lines = [columns, ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  lines.splice(1, 0, `|${'---|'.repeat(columns.length)}`);
  return `\n## ${title[0].toUpperCase()}${title.slice(1)}\n\n${lines.join('\n')}\n`;
}

function flagsPage() {
  const row = ({ name, defaultText, support, help }) => [
    code(`--${name}`),
    code(defaultText),
    SUPPORT[support] + plain(help),
  ];
  const sections = [...Map.groupBy(FLAGS, ({ group }) => group)].map(([group, flags]) =>
    section(group, ['flag', 'default', 'meaning'], flags.map(row)),
  );
  return `# Flags

These are the server's flags, as \`quorate --help\` prints them. [Configuration](configuration.md) explains how to give them as variables or in a file.
${ORIGIN}
${sections.join('')}`;
}

function metricsPage() {
  const row = ({ name, type, labels, help }) => [code(name), type, labels.map(code).join(', '), plain(help)];
  const titleOf = ({ name }) => (name.startsWith('quorate_') ? 'our own' : "under etcd's names");
  const sorted = METRICS.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const sections = [...Map.groupBy(sorted, titleOf)].map(([title, metrics]) =>
    section(title, ['metric', 'type', 'labels', 'meaning'], metrics.map(row)),
  );
  return `# Metrics

These are the metrics that \`/metrics\` serves. [Monitoring](monitoring.md#metrics) says which ones to watch, and which of etcd's are missing.
${ORIGIN}
${sections.join('')}`;
}

/** Returns the text of each page, by its path in the repository. */
export function referencePages() {
  return { 'docs/operations/flags.md': flagsPage(), 'docs/operations/metrics.md': metricsPage() };
}

if (import.meta.main) {
  for (const [path, text] of Object.entries(referencePages()))
    writeFileSync(new URL(`../${path}`, import.meta.url), text);
}
