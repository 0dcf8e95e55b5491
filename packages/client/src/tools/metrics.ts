/** Reads Prometheus's text format, which members serve at `/metrics`. */

export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The series of one metric, in the order of the text. */
export function metricSeries(text: string, name: string): Series[] {
  const lines = text.matchAll(new RegExp(`^${name}(?:\\{(.*)\\})? (\\S+)`, 'gm'));
  return Array.from(lines, ([, labels = '', value]) => ({
    labels: Object.fromEntries(
      Array.from(labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g), ([, label, quoted]) => [
        label,
        quoted!.replace(/\\(.)/g, (_, escaped: string) => (escaped === 'n' ? '\n' : escaped)),
      ]),
    ),
    value: toNumber(value!),
  }));
}

/** A histogram's running counts by their upper bounds, summed over all other labels. */
export function histogramBuckets(text: string, name: string): Map<number, number> {
  const counts = new Map<number, number>();
  for (const { labels, value } of metricSeries(text, `${name}_bucket`)) {
    const bound = toNumber(labels.le ?? 'NaN');
    counts.set(bound, (counts.get(bound) ?? 0) + value);
  }
  return counts;
}

function toNumber(text: string): number {
  return Number(text.replace('Inf', 'Infinity'));
}
