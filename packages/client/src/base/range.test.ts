import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { compare, op } from '../kv/txn.ts';
import { parseAddress } from '../rpc/address.ts';
import { toBytes } from './bytes.ts';
import { fromKey, oneKey, prefix, prefixEnd } from './range.ts';

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);

test('what JavaScript lets through is refused, not sent as something else', () => {
  expect(() => op.put('k', 42 as never)).toThrow(TypeError);
  expect(() => op.put('k', { a: 1 } as never)).toThrow(TypeError);
  expect(() => op.delete(7 as never)).toThrow(TypeError);
  expect(() => compare.version('k', '>=' as never, 1)).toThrow(TypeError);
});

describe('ranges', () => {
  test('sem-022 the end of a prefix', () => {
    expect(prefixEnd(toBytes('ab'))).toEqual(toBytes('ac'));
    expect(prefixEnd(bytes(0x61, 0xff, 0xff))).toEqual(bytes(0x62));
    expect(prefixEnd(bytes(0xff, 0xff))).toEqual(bytes(0));
    const key = Buffer.from('ab');
    prefixEnd(key);
    expect(key.toString()).toBe('ab');
  });

  test('sem-022 [start, prefixEnd) holds exactly the keys that start with it', async () => {
    const key = fc.uint8Array({ minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(key, key, (start, other) => {
        const end = prefixEnd(start);
        const openEnded = end.length === 1 && end[0] === 0;
        const inRange = Buffer.compare(start, other) <= 0 && (openEnded || Buffer.compare(other, end) < 0);
        const startsWith = Buffer.from(other).subarray(0, start.length).equals(Buffer.from(start));
        expect(inRange).toBe(startsWith || (openEnded && Buffer.compare(start, other) <= 0));
      }),
    );
  });

  test('empty selectors mean every key', () => {
    expect(prefix('')).toEqual({ key: bytes(0), end: bytes(0) });
    expect(fromKey('')).toEqual({ key: bytes(0), end: bytes(0) });
    expect(oneKey('k').end).toHaveLength(0);
  });
});

describe('endpoints', () => {
  test('schemes decide about TLS, and without one the options do', () => {
    expect(parseAddress('127.0.0.1:2379', false)).toEqual({
      kind: 'tcp',
      place: '127.0.0.1:2379',
      secure: false,
    });
    expect(parseAddress('host:2379', true).secure).toBe(true);
    expect(parseAddress('http://host:2379/', true)).toEqual({
      kind: 'tcp',
      place: 'host:2379',
      secure: false,
    });
    expect(parseAddress('https://[::1]:2379', false)).toEqual({
      kind: 'tcp',
      place: '[::1]:2379',
      secure: true,
    });
    expect(parseAddress('unix:///run/q.sock', false)).toEqual({
      kind: 'unix',
      place: '/run/q.sock',
      secure: false,
    });
    expect(parseAddress('unixs:q.sock', false)).toEqual({ kind: 'unix', place: 'q.sock', secure: true });
    expect(parseAddress('HTTPS://host:2379/v3', false)).toEqual({
      kind: 'tcp',
      place: 'host:2379',
      secure: true,
    });
    expect(parseAddress(':2379', false).place).toBe('localhost:2379');
    expect(() => parseAddress('', false)).toThrow(TypeError);
  });
});
