import { expect, test, vi } from 'vitest';
import { Mailbox } from './mailbox.ts';

function create() {
  const sender = new Mailbox();
  const receiver = new Mailbox(sender.memory);
  const add = (text: string) => sender.add(Buffer.from(text), 0, text.length);
  return { add, take: () => receiver.take().join('') };
}

/** Runs `other` between a side's copy and its update of the length. */
function comeInBetween(other: () => void): void {
  const spy = vi.spyOn(Atomics, 'compareExchange').mockImplementation((...args) => {
    spy.mockRestore();
    other();
    return Atomics.compareExchange(...args);
  });
}

test('what is added while the receiver copies is taken too', () => {
  const { add, take } = create();
  add('one');
  comeInBetween(() => expect(add('two')).toBe('joined'));
  expect([take(), add('three'), take()]).toEqual(['onetwo', 'first', 'three']);
});

test('a sender that finds the mailbox emptied starts it again', () => {
  const { add, take } = create();
  add('one');
  comeInBetween(() => expect(take()).toBe('one'));
  expect([add('two'), take()]).toEqual(['first', 'two']);
});
