import { expect, test } from 'vitest';
import { chunksOf } from './chunk-queue.ts';

test.each(['', 'a'])('no chunk ends inside a surrogate pair after %j', (start) => {
  const text = start + '\u{1f600}'.repeat(20_000);
  const sent = [...chunksOf(text)].map((chunk) => Buffer.from(chunk));
  expect(sent).toHaveLength(3);
  expect(Buffer.concat(sent).toString()).toBe(text);
});
