import { expect, test } from 'vitest';
import { DomainError } from '../errors.ts';
import { errorOf, failureOf, PeerError } from './errors.ts';
import { parseId } from './handshake.ts';

test('ids are hexadecimal of at most 64 bits', () => {
  expect(parseId('8e9e05c52164694d')).toBe(0x8e9e05c52164694dn);
  for (const text of ['', 'g', '0x1', '-1', ' 1', '11111111111111111'])
    expect(parseId(text), text).toBeNull();
});

test('errors of the domain cross as themselves, others with code and text', () => {
  expect(errorOf(failureOf(new DomainError('LEASE_NOT_FOUND')))).toEqual(new DomainError('LEASE_NOT_FOUND'));
  const coded = errorOf(failureOf(Object.assign(new Error('full'), { code: 'ENOSPC' })));
  expect([coded.message, (coded as PeerError).code]).toEqual(['full', 'ENOSPC']);
  const plain = errorOf(failureOf(new Error('out of luck')));
  expect(plain).toBeInstanceOf(PeerError);
  expect([plain.message, (plain as PeerError).code]).toEqual(['out of luck', 'PEER_FAILED']);
  // Names of `Object.prototype` properties are not error codes.
  expect(errorOf({ code: 'constructor', message: 'm' })).toBeInstanceOf(PeerError);
});
