import * as wire from '@quorate/proto';
import { expect, test } from 'vitest';
import { toKeyValue } from './response.ts';

test('a leading byte order mark is part of the text, but not of its JSON', () => {
  const text = '\uFEFF"x"';
  const kv = toKeyValue({ ...wire.KeyValue.empty(), key: Buffer.from(text), value: Buffer.from(text) })!;
  expect([kv.name, kv.text, kv.json()]).toEqual([text, text, 'x']);
});
