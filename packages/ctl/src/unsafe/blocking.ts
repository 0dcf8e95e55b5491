/**
 * Makes an inherited pipe blocking again, after Node has made it non-blocking for every process that has it.
 *
 * Gain: This is needed for correctness. The other commands of a script would fail to write to the pipe.
 *
 * Fallback: If the handle changes, Node restores the pipe only in `process.exit`.
 *
 * Test: `blocking.alone.test.ts` fails if the pipe stays non-blocking.
 */
export function makeBlocking(stream: NodeJS.WriteStream): void {
  (stream as { _handle?: { setBlocking?(isBlocking: boolean): void } })._handle?.setBlocking?.(true);
}
