/**
 * The `Message.context` of an append: a flag in the lowest bit, and an index above it.
 *
 * Under light load every append is followed by an empty one, which only says how far the log is committed or
 * durable. Acknowledging it would add a message but no information, so the flag asks for no response.
 * Rejections are still sent, and probes never set it.
 */

/** @param announced see `early-commit.ts`; 0 for none */
export function appendContext(isUnanswered: boolean, announced: number): bigint {
  return (BigInt(announced) << 1n) | (isUnanswered ? 1n : 0n);
}

export function isUnanswered(context: bigint): boolean {
  return (context & 1n) === 1n;
}

export function announcedIndex(context: bigint): number {
  return Number(context >> 1n);
}
