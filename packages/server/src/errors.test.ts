import { expect, test } from 'vitest';
import { DomainError } from './errors.ts';

test('a refusal has no stack trace, and other errors keep theirs', () => {
  expect(new DomainError('NO_LEADER').stack).not.toContain('errors.test.ts');
  expect(new Error().stack).toContain('errors.test.ts');
});
