/**
 * What a recipe's route takes in its query and in its body. Everything else is refused, because a route that
 * ignored it would do something other than what was asked.
 */
import { localError } from '@quorate/client/internal';
import * as v from 'valibot';

export type Fields<Entries extends v.ObjectEntries> = v.InferOutput<v.ObjectSchema<Entries, undefined>>;

/** A lone surrogate would be stored as U+FFFD. */
export const Text = v.pipe(
  v.string(),
  v.check((text) => text.isWellFormed(), 'expected valid Unicode'),
);

export const Base64 = v.pipe(
  v.string(),
  v.base64('expected base64'),
  v.transform((text) => Uint8Array.fromBase64(text)),
);

/** A query parameter that may be repeated. */
export const Repeated = v.optional(
  v.pipe(
    v.union([v.string(), v.array(v.string())]),
    v.transform((given) => [given].flat()),
  ),
  [],
);

export const Flag = v.optional(
  v.pipe(
    v.picklist(['true', 'false'], 'expected true or false'),
    v.transform((text) => text === 'true'),
  ),
  'false',
);

/** A parameter that is given several times becomes an array. */
export function parseQuery(search: string): Record<string, string | string[]> {
  try {
    // `URLSearchParams` would turn bytes that are not UTF-8 into U+FFFD, and so name another key.
    decodeURIComponent(search.replace(/%(?![0-9a-f]{2})/gi, ''));
  } catch {
    throw localError('INVALID_ARGUMENT', 'the query is not UTF-8');
  }
  const groups = Map.groupBy(new URLSearchParams(search), ([name]) => name);
  return Object.fromEntries(
    Array.from(groups, ([name, pairs]) => [
      name,
      pairs.length === 1 ? pairs[0]![1] : pairs.map(([, text]) => text),
    ]),
  );
}

/** @param other the fields that belong in the other place */
export function refuseUnknownFields(
  place: 'query' | 'body',
  given: unknown,
  entries: v.ObjectEntries,
  other: v.ObjectEntries,
): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    throw localError('INVALID_ARGUMENT', `the ${place} must be a JSON object`);
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(entries, name));
  if (unknown === undefined) return;
  const advice = Object.hasOwn(other, unknown)
    ? `it belongs in the ${place === 'query' ? 'JSON body' : 'query'}`
    : `it takes ${Object.keys(entries).join(', ') || 'none'}`;
  throw localError('INVALID_ARGUMENT', `unknown field ${JSON.stringify(unknown)} in the ${place}; ${advice}`);
}
