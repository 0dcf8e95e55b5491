import { RangeRequest } from '@quorate/proto';
import { expect, test } from 'vitest';
import { isExpress } from './express-calls.ts';

const key = Buffer.from('a');
const list = { key, rangeEnd: Buffer.from('b') };

test.each([
  ['a get', 'Range', RangeRequest.encode({ key }), true],
  ['the first key', 'Range', RangeRequest.encode({ ...list, limit: 1n }), true],
  ['a count', 'Range', RangeRequest.encode({ ...list, countOnly: true }), true],
  ['a damaged request', 'Range', Buffer.of(0x0a, 9), true],
  ['a write', 'Put', Buffer.of(), true],
  ['a list', 'Range', RangeRequest.encode(list), false],
  ['a page', 'Range', RangeRequest.encode({ ...list, limit: 500n }), false],
])('only lists wait behind unread responses: %s', (_name, method, request, expected) => {
  expect(isExpress(`/etcdserverpb.KV/${method}`, request)).toBe(expected);
});
