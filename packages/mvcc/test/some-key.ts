import * as fc from 'fast-check';

/**
 * Keys from a small alphabet that includes extreme bytes, with prefixes of different lengths. They often
 * share parts, and their common prefix shrinks as keys are added.
 */
export const someKey = fc
  .tuple(
    fc.constantFrom('', 'p', '/pods/', '/pods/default/', '/pods/default/web-'),
    fc
      .uint8Array({ minLength: 1, maxLength: 7 })
      .map((bytes) => bytes.map((byte) => [0, 1, 0x61, 0xff][byte & 3]!)),
  )
  .map(([beginning, end]) => new Uint8Array(Buffer.concat([Buffer.from(beginning, 'latin1'), end])));
