/** Tells apart the kinds of values that codecs and schemas make, and compares them. */

export type Fields = Record<string, unknown>;

/** Whether a value is nothing but its fields. Unlike `instanceof`, it accepts objects of another realm. */
export function isPlain(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null ? !JSON.isRawJSON(value) : Object.getPrototypeOf(prototype) === null;
}

/** Like `isPlain`, but also true for an instance of a class that keeps its data in public fields. */
export function hasFields(value: unknown): value is Fields {
  if (isPlain(value)) return true;
  if (Object.prototype.toString.call(value) !== '[object Object]' || JSON.isRawJSON(value)) return false;
  return !('toJSON' in (value as object)) && Object.keys(value as object).length > 0;
}

/** A field of the value's own, so that a name such as `constructor` finds nothing inherited. */
export function fieldOf(value: unknown, name: string | number): unknown {
  const has = typeof value === 'object' && value !== null && Object.hasOwn(value, name);
  return has ? (value as Fields)[name] : undefined;
}

/**
 * Deep equality. A field that is `undefined` counts as absent, and what cannot be looked into as different.
 */
export function isEqual(one: unknown, other: unknown): boolean {
  if (one === other || Object.is(one, other)) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  if (Array.isArray(one) && Array.isArray(other))
    return one.length === other.length && one.every((item, at) => isEqual(item, other[at]));
  if (hasFields(one) && hasFields(other))
    return [...Object.keys(one), ...Object.keys(other).filter((name) => !Object.hasOwn(one, name))].every(
      (name) => isEqual(fieldOf(one, name), fieldOf(other, name)),
    );
  if (Object.getPrototypeOf(one) !== Object.getPrototypeOf(other)) return false;
  const content = contentOf(one);
  return content !== undefined && isEqual(content, contentOf(other));
}

function contentOf(value: object): unknown {
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)];
  return (value as { toJSON?(): unknown }).toJSON?.();
}
