/** Makes results readable in a log, and fit for `JSON.stringify`, which refuses a `bigint`. */
import { jsonField, toText } from './bytes.ts';

/** Node's `console.log` calls this method. Elsewhere it is an unused symbol. */
const INSPECT = Symbol.for('nodejs.util.inspect.custom');

/**
 * Gives a result, or the prototype of its class, the methods that print it. Bytes print as text, and in JSON
 * an id is a string of decimal digits.
 * @param names the fields to print. Default: all of its own.
 */
export function printable<T extends object>(target: T, names?: readonly string[]): T {
  function toJSON(this: object): unknown {
    return plainCopy(this, names, String);
  }
  function inspect(this: object): unknown {
    return plainCopy(this, names, (id) => id);
  }
  return Object.defineProperties(target, { toJSON: { value: toJSON }, [INSPECT]: { value: inspect } });
}

function plainCopy(
  source: object,
  names: readonly string[] | undefined,
  showId: (id: bigint) => unknown,
): unknown {
  const show = (value: unknown): unknown => {
    if (typeof value === 'bigint') return showId(value);
    if (value instanceof Uint8Array) return toText(value);
    return Array.isArray(value) ? value.map(show) : value;
  };
  if (Array.isArray(source)) return show(source);
  const copy: Record<string, unknown> = {};
  for (const name of names ?? Object.keys(source)) {
    const value: unknown = Reflect.get(source, name);
    if (value instanceof Uint8Array) Object.assign(copy, jsonField(name, value));
    else copy[name] = show(value);
  }
  return copy;
}
