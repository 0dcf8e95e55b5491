import { expect, test } from 'vitest';
import { histogramBuckets, metricSeries } from './metrics.ts';

const text = String.raw`# TYPE up gauge
up 1
up_since 7
files{path="a \"b\"}, c\\",kind="x\ny"} +Inf 1700000000
took_bucket{type="a",le="0.5"} 1
took_bucket{type="a",le="+Inf"} 3
took_bucket{le="0.5",type="b"} 1e1
`;

test('series have their own name, unquoted labels and a number', () => {
  expect(metricSeries(text, 'up')).toEqual([{ labels: {}, value: 1 }]);
  expect(metricSeries(text, 'files')).toEqual([
    { labels: { path: 'a "b"}, c\\', kind: 'x\ny' }, value: Infinity },
  ]);
});

test('buckets are summed by their bound', () => {
  expect(Object.fromEntries(histogramBuckets(text, 'took'))).toEqual({ 0.5: 11, Infinity: 3 });
});
