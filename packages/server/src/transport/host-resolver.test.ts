import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { HostResolver, type LookupDone } from './host-resolver.ts';

const TIMEOUT_MS = 1_000;

function names() {
  const env = new SimEnv();
  const flights: { host: string; done: LookupDone }[] = [];
  return { env, names: new HostResolver(env, (host, done) => flights.push({ host, done })), flights };
}

test('addresses and this machine need no look-up', () => {
  const { names: under, flights } = names();
  const found: (Error | null)[] = [];
  for (const host of ['127.0.0.1', '::1', 'fe80::1%eth0', 'localhost'])
    under.find(host, TIMEOUT_MS, (error) => found.push(error));
  expect(found).toEqual([null, null, null, null]);
  expect(flights).toEqual([]);
});

test('all who want a name share one look-up; the next one after it is new', () => {
  const { names: under, flights } = names();
  const found: (Error | null)[] = [];
  for (let i = 0; i < 3; i++) under.find('a', TIMEOUT_MS, (error) => found.push(error));
  expect(flights).toHaveLength(1);
  const error = new Error('ENOTFOUND');
  flights[0]!.done(error);
  expect(found).toEqual([error, error, error]);
  under.find('a', TIMEOUT_MS, (result) => found.push(result));
  expect(flights).toHaveLength(2);
  flights[1]!.done(null);
  expect(found).toHaveLength(4);
  expect(found[3]).toBeNull();
});

test('look-ups that hang take three threads at most; the others have their turn', () => {
  const { names: under, flights } = names();
  const found: string[] = [];
  for (const host of ['a', 'b', 'c', 'd', 'e']) under.find(host, TIMEOUT_MS, () => found.push(host));
  expect(flights.map(({ host }) => host)).toEqual(['a', 'b', 'c']);
  flights[1]!.done(null);
  expect(flights.map(({ host }) => host)).toEqual(['a', 'b', 'c', 'd']);
  flights[3]!.done(null);
  flights[4]!.done(null);
  expect(found).toEqual(['b', 'd', 'e']);
});

test('who has waited too long gets the answer of the previous look-up, even one that came late', () => {
  const { env, names: under, flights } = names();
  const found: unknown[] = [];
  const findTooLate: LookupDone = (...answer) => {
    under.find('a', TIMEOUT_MS, (error, addresses) => found.push(error?.message ?? addresses));
    env.advance(TIMEOUT_MS);
    flights.at(-1)!.done(...answer);
  };
  const addresses = [{ address: '10.0.0.1', family: 4 }];
  findTooLate(null, addresses);
  findTooLate(new Error('ENOTFOUND'));
  findTooLate(null, addresses);
  expect(found).toEqual(['no address for a in time', addresses, 'no address for a in time']);
});
