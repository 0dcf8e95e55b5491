/** The parts of the page that need no browser. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { figuresOf, parseMetrics } from '../page/cluster/metrics.ts';
import {
  covers,
  keyOf,
  keySpan,
  merged,
  prefixSpan,
  shown,
  spanText,
  typedKey,
  within,
} from '../page/lib/keys.ts';
import { kubernetesObject } from '../page/lib/kubernetes.ts';
import { indentJson } from '../page/lib/values.ts';
import { jsonAsYaml } from '../page/lib/yaml.ts';
import { POD } from './sample.ts';

const RUNS = { seed: 1, numRuns: 300 };

test('any key can be typed as it is shown', async () => {
  const part = fc.constantFrom(
    '\\',
    'x',
    ' ',
    '4',
    '1',
    '\0',
    '\xff',
    '\n',
    keyOf(Buffer.from('键')),
    keyOf(Buffer.from('\u202e')),
  );
  await fc.assert(
    fc.property(
      fc.string({ unit: part }),
      (key) => typedKey(shown(key)) === key && !/\p{C}|^ | $| {2}/u.test(shown(key)),
    ),
    RUNS,
  );
});

test('permissions that touch cover what none of them covers alone', () => {
  const spans = merged([{ start: 'b', end: 'c' }, keySpan('z'), prefixSpan('a')]);
  expect(spans.map(spanText)).toEqual(['[a, c)', 'z']);
  expect([covers(spans, { start: 'a1', end: 'b1' }), covers(spans, prefixSpan('z'))]).toEqual([true, false]);
  expect(within([prefixSpan('')], prefixSpan('\xff')).map(spanText)).toEqual(['\\xff*']);
});

test('indenting JSON keeps long numbers, the order of fields, and strings', async () => {
  expect(indentJson('{"b":12345678901234567890,"1":[ ],"s":"a, \\"{"}')).toBe(
    '{\n  "b": 12345678901234567890,\n  "1": [],\n  "s": "a, \\"{"\n}',
  );
  await fc.assert(
    fc.property(fc.json(), (json) => indentJson(json) === JSON.stringify(JSON.parse(json), null, 2)),
    RUNS,
  );
});

test('JSON as YAML keeps the digits of numbers, and means the same', async () => {
  expect(jsonAsYaml('{"b":1.10,"1":[1e3,12345678901234567890.5],"s":"1.10","t":"a b"}')).toBe(
    'b: 1.10\n"1":\n  - 1e3\n  - 12345678901234567890.5\ns: "1.10"\nt: a b\n',
  );
  await fc.assert(
    fc.property(
      fc.json(),
      (json) => JSON.stringify(parse(jsonAsYaml(json))) === JSON.stringify(JSON.parse(json)),
    ),
    RUNS,
  );
});

test('objects of Kubernetes are recognised, and values that only look like them are not', () => {
  expect(kubernetesObject(POD)).toEqual({ apiVersion: 'v1', kind: 'Pod', name: 'web-0', namespace: 'shop' });
  const custom = (name: unknown) =>
    kubernetesObject(Buffer.from(JSON.stringify({ apiVersion: 'a/v1', kind: 'K', metadata: { name } })));
  expect([custom('n')?.name, custom({}), kubernetesObject(POD.subarray(0, -3))]).toEqual(['n', null, null]);
});

test('charts show what happened between two readings, and a gap at a restart', () => {
  const reading = (timeMs: number, calls: number, fast: number, all: number) =>
    parseMetrics(
      `etcd_server_has_leader 1\ngrpc_server_started_total{m="a"} ${calls}\ngrpc_server_started_total{m="b"} ${calls}
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} ${fast}\netcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} ${all}
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} ${all}\nprocess_resident_memory_bytes 1e+06\n`,
      timeMs,
    )!;
  const [before, after] = [reading(0, 10, 1000, 1000), reading(2000, 110, 1098, 1100)];
  expect(figuresOf(before, after)).toEqual({
    callsPerSec: 100,
    latencyMs: null,
    syncMs: 1.5,
    memoryBytes: 1e6,
  });
  expect(figuresOf(after, reading(4000, 1, 1, 1)).callsPerSec).toBeNull();
});
