import { expect, test } from 'vitest';
import { OfferQueue } from './offer-queue.ts';

function offered(...sizesKib: number[]) {
  const queue = new OfferQueue();
  const pulled: number[] = [];
  const ends = sizesKib.map((kib, at) => queue.add({ bytes: kib * 1024, pull: () => pulled.push(at) }));
  return { pulled, end: (at: number) => ends[at]!() };
}

test('responses are pulled in order, 2 MiB at a time', () => {
  const { pulled, end } = offered(900, 900, 900, 100);
  expect(pulled).toEqual([0, 1]);
  end(1);
  expect(pulled).toEqual([0, 1, 2, 3]);
});

test('a longer one holds up only its like', () => {
  const { pulled, end } = offered(50_000, 3_000, 100);
  expect(pulled).toEqual([0, 2]);
  end(0);
  expect(pulled).toEqual([0, 2, 1]);
});

test('one that ends while it waits is not pulled, and makes no room', () => {
  const { pulled, end } = offered(2_000, 2_000, 2_000);
  end(1);
  expect(pulled).toEqual([0]);
  end(0);
  expect(pulled).toEqual([0, 2]);
});
