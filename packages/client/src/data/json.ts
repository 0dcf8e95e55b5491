/** JSON that changes no number. `JSON.parse` alone rounds those that a double cannot hold. */

/** It drops a byte order mark, and refuses what is not UTF-8. */
const decoder = new TextDecoder('utf-8', { fatal: true });

/** Every integer with fewer digits is safe. A reviver is slow, so it runs only if this matches. */
const LONG_DIGITS = /\d{16}/;

/** Calls `revive` for each number that would be written differently than it was stored. */
function parse(text: string, revive: (value: number, source: string) => unknown): unknown {
  return JSON.parse(text, (_, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' && String(value) !== context!.source ? revive(value, context!.source!) : value,
  );
}

/** An integer that a number would round is a `bigint`. */
export function decodeJson(bytes: Uint8Array): unknown {
  const text = decoder.decode(bytes);
  if (!LONG_DIGITS.test(text)) return JSON.parse(text);
  return parse(text, (value, source) => (/^-?\d{16,}$/.test(source) ? BigInt(source) : value));
}

/** For a value that is written back: `encodeJson` gives each of its numbers the digits that it had. */
export function decodeJsonVerbatim(bytes: Uint8Array): unknown {
  return parse(decoder.decode(bytes), (_, source) => JSON.rawJSON(source));
}

/** @throws TypeError for a `bigint`, and for what would silently become `null` or `{}` */
export function encodeJson(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => {
    if (typeof part === 'number' && !Number.isFinite(part)) throw new TypeError(`JSON has no ${part}`);
    if (part instanceof Map || part instanceof Set)
      throw new TypeError(`JSON has no ${part.constructor.name}`);
    return part;
  });
}
