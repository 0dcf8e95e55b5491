/** The errors of V8 and of Node when memory is refused. They are real, in case their wording changes. */
export const MEMORY_REFUSALS = [
  errorOf(() => new Uint8Array(2 ** 52)),
  errorOf(() => Buffer.allocUnsafeSlow(2 ** 52)),
];

function errorOf(allocate: () => unknown): Error {
  try {
    allocate();
  } catch (error) {
    return error as Error;
  }
  throw new Error('more memory was granted than there are addresses');
}
