import { RangeResponse } from '@quorate/proto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toRangeResult } from '../base/response.ts';
import { LIST } from './list-decoder.ts';

test('a list is decoded as the generated codec decodes it', () => {
  const [bytes, count] = [fc.uint8Array({ maxLength: 200 }), fc.maxSafeNat()];
  const lease = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
  const numbers = { createRevision: count, modRevision: count, version: count, lease };
  const kvs = fc.array(fc.record({ key: bytes, value: bytes, ...numbers }, { requiredKeys: [] }));
  const response = fc.record({ header: fc.record({ revision: count }), kvs, more: fc.boolean(), count });
  const holds = (message) => {
    const encoded = RangeResponse.encode(message);
    const expected = toRangeResult(RangeResponse.decode(encoded));
    expect(toRangeResult(LIST.response.decode(encoded))).toEqual(expected);
  };
  return fc.assert(fc.property(response, holds), { seed: 1 });
});
