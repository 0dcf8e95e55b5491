/** What the methods of Quorate's own service make of the numbers in their requests. */
import { SLASH } from '../../member/key-folders.ts';

/** The most entries of a list. */
const MAX_LIMIT = 1_000;

/** `usual` stands for 0 and for what is negative. */
export function bounded(given: bigint, usual: number, max: number = MAX_LIMIT): number {
  return given <= 0n ? usual : Math.min(Number(given), max);
}

/** Finding a separator costs its length for each byte of a key. */
const MAX_SEPARATOR_BYTES = 16;

export function separatorOf({ separator }: { readonly separator: Uint8Array }): Uint8Array {
  return separator.length === 0 ? SLASH : separator;
}

export function checkSeparator({ separator }: { readonly separator: Uint8Array }): 'TEXT_TOO_LONG' | null {
  return separator.length > MAX_SEPARATOR_BYTES ? 'TEXT_TOO_LONG' : null;
}
