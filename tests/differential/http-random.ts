/**
 * Random requests of the JSON gateway: messages as their fields allow them, in every spelling that JSON has
 * for a value, some of them wrong, some of the texts damaged.
 *
 * Excluded: requests that give the servers different ids, that stop or lock a member, or on which we differ
 * deliberately (those have their own cases).
 */
import { type FieldInfo, messageFields, methods } from '@quorate/proto';
import * as fc from 'fast-check';
import type { HttpStep } from './http-exchange.ts';

const ROUTES: Readonly<Record<string, string>> = {
  'kv/range': 'KV/Range',
  'kv/put': 'KV/Put',
  'kv/deleterange': 'KV/DeleteRange',
  'kv/txn': 'KV/Txn',
  'lease/revoke': 'Lease/LeaseRevoke',
  'lease/timetolive': 'Lease/LeaseTimeToLive',
  'kv/lease/timetolive': 'Lease/LeaseTimeToLive',
  'cluster/member/update': 'Cluster/MemberUpdate',
  'cluster/member/promote': 'Cluster/MemberPromote',
  'cluster/member/remove': 'Cluster/MemberRemove',
};

/** Fields involved in deliberate differences: sorting with a limit, and keys without their leases. */
const LEFT_OUT = new Set(['sort_order', 'sort_target', 'keys_only', 'request_txn']);

const b64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');
/** JSON texts, not values: `1e1` and `10` are two things here. */
const raw = (...texts: string[]): fc.Arbitrary<string> => fc.constantFrom(...texts);
const key = fc.constantFrom('a', 'b', 'c').map((text) => `"${b64(text)}"`);
const small = fc.integer({ min: 0, max: 9 });
const TRUTH = raw('true', 'false');

/** Valid nine times out of ten, so that most requests get past parsing. */
const mostly = (right: fc.Arbitrary<string>, odd: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof({ weight: 12, arbitrary: right }, { weight: 1, arbitrary: odd });
const ODD = raw(
  'null',
  '""',
  '{}',
  '[]',
  'true',
  '7',
  '"x"',
  '-1',
  '1.5',
  '"1e0"',
  '1e400',
  '"-0"',
  '" 1"',
  '"YQ"',
  '"_-8="',
);

function textOf(field: FieldInfo, depth: number): fc.Arbitrary<string> {
  if (field.kind === 'message') return messageOf(field.type, depth - 1);
  if (field.kind === 'enum')
    return mostly(raw('0', '1', '"0"', '1.0'), raw('"NO_SUCH_NAME"', '"equal"', '2147483648', '0.5', 'null'));
  if (field.type === 'bytes') return mostly(key, ODD);
  if (field.type === 'bool') return mostly(TRUTH, ODD);
  if (field.type === 'string')
    return mostly(raw('"http://a:1"', '"x"', '"\\ud83d\\ude00"'), raw('"\\ud800"', '1', 'null'));
  const number = fc.oneof(
    small.map(String),
    small.map((value) => `"${value}"`),
    raw('1e0', '0.3e1', '"9223372036854775807"'),
  );
  return mostly(number, ODD);
}

function messageOf(type: string, depth: number): fc.Arbitrary<string> {
  const fields = (messageFields[type] ?? []).filter(
    ({ name, kind }) => !LEFT_OUT.has(name) && (kind !== 'message' || depth > 0),
  );
  const members = fields.map((field) => {
    const value = textOf(field, depth);
    const text =
      field.label === 'repeated'
        ? fc.array(value, { maxLength: 3 }).map((items) => `[${items.join()}]`)
        : value;
    return fc.tuple(fc.constantFrom(field.name, field.property), text);
  });
  if (members.length === 0) return fc.constant('{}');
  return fc
    .tuple(...members.map((member) => fc.option(member, { freq: 2 })))
    .map(
      (chosen) =>
        `{${chosen.flatMap((member) => (member === null ? [] : [`"${member[0]}":${member[1]}`])).join()}}`,
    );
}

const damage = fc.oneof(
  { weight: 9, arbitrary: fc.constant(null) },
  {
    weight: 1,
    arbitrary: fc.tuple(fc.nat(), fc.constantFrom('', '{', '}', '"', ',', ':', '1', '\\', '[', '\n')),
  },
);

function damaged(text: string, cut: readonly [number, string] | null): string {
  if (cut === null) return text;
  const at = cut[0] % (text.length + 1);
  const result = text.slice(0, at) + cut[1] + text.slice(at + 1);
  // Only etcd accepts punctuation in a quoted number, and a write would make the stores differ.
  return /"[\d.e-]+[{}[,:\n]/.test(result) ? text : result;
}

export const randomRequest: fc.Arbitrary<HttpStep> = fc.oneof(
  ...Object.entries(ROUTES).map(([path, name]) => {
    const method = methods.find((one) => one.path === `/etcdserverpb.${name}`)!;
    return fc
      .tuple(messageOf(method.request.typeName, 3), damage, fc.constantFrom('/v3/', '/v3/', '/v3beta/'))
      .map(([text, cut, prefix]) => ({
        path: prefix + path,
        body: damaged(text, cut),
      }));
  }),
);
