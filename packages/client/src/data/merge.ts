/**
 * Applies a program's change of a value to what is stored, as a three-way merge.
 *
 * A program sees only what its schema makes of a value. That may lack the fields of a newer program, and have
 * others transformed. So wherever the program has left a part alone, the stored part stays.
 */
import { isPlain, type Path } from '@quorate/runtime/json';
import { type Fields, fieldOf, hasFields, isEqual, type Part, Refusal } from './shapes.ts';

/** For each object or array within a value, the part at the same place of another form of that value. */
export type Origins = ReadonlyMap<unknown, unknown>;

/** Call it before the program can move the parts of `given`. */
export function originsOf(given: unknown, copy: unknown, origins = new Map<unknown, unknown>()): Origins {
  if (!Array.isArray(given) && !hasFields(given)) return origins;
  for (const [name, part] of Object.entries(given)) {
    if (typeof part !== 'object' || part === null || origins.has(part)) continue;
    origins.set(part, fieldOf(copy, name));
    originsOf(part, fieldOf(copy, name), origins);
  }
  return origins;
}

export class Merge {
  /** The value to store. */
  readonly result: unknown;
  /** The places of `result` whose content comes from the program, each with what was hidden there. */
  readonly changed: Part[] = [];
  /** The changed fields that the schema had filled in. It may have computed them, and ignore the change. */
  readonly overridden: Path[] = [];
  /** The places that the program has left alone, each with what it has seen there. */
  readonly unchanged: Part[] = [];
  /**
   * What a reader must find in the unchanged places of changed arrays and of moved parts. If it finds
   * something else, the schema has an order of its own, or reads the new place differently.
   */
  readonly expected: [Path, unknown][] = [];
  readonly #origins: Origins;
  /** For each part of `before`, the stored one. */
  readonly #storedParts: Origins;
  /** How many moved parts contain the place that is being merged. */
  #moveDepth = 0;

  /**
   * @param before what the schema has made of `stored`
   * @param after what the program has made of that
   * @throws Refusal
   */
  constructor(stored: unknown, before: unknown, after: unknown, origins: Origins) {
    this.#origins = origins;
    this.#storedParts = originsOf(before, stored);
    this.result = this.#merge(stored, before, after, []);
  }

  #merge(stored: unknown, before: unknown, after: unknown, path: Path): unknown {
    const origin = this.#origins.get(after);
    if (origin === undefined || origin === before || isEqual(before, after))
      return this.#mergeInPlace(stored, before, after, path);
    // The program has moved this part here. What the schema hides belongs to the part, and not to the place.
    if (!this.#hasStoredForm(after)) return this.#mergeInPlace(undefined, undefined, after, path);
    this.#moveDepth++;
    const moved = this.#mergeInPlace(this.#storedParts.get(origin), origin, after, path);
    this.#moveDepth--;
    return moved;
  }

  #mergeInPlace(stored: unknown, before: unknown, after: unknown, path: Path): unknown {
    if (isEqual(before, after)) {
      if (this.#moveDepth > 0 || path.some((step) => typeof step === 'number'))
        this.expected.push([path, before]);
      if (before !== undefined) this.unchanged.push({ path, part: before });
      return stored;
    }
    if (isPlain(stored) && hasFields(before) && hasFields(after))
      return this.#mergeFields(stored, before, after, path);
    if (Array.isArray(stored) && Array.isArray(before) && Array.isArray(after) && !isEqual(stored, before))
      return this.#mergeElements(stored, before, after, path);
    if (this.#containsStoredForm(after))
      return Array.isArray(after)
        ? after.map((element, at) => this.#merge(undefined, undefined, element, [...path, at]))
        : this.#mergeFields({}, {}, after as Fields, path);
    if (!isEqual(stored, after)) this.changed.push({ path, part: before === undefined ? stored : undefined });
    return after;
  }

  /** Whether the program was given this part, and it is stored otherwise than the schema shows it. */
  #hasStoredForm(part: unknown): boolean {
    const origin = this.#origins.get(part);
    const stored = this.#storedParts.get(origin);
    return stored !== undefined && !isEqual(stored, origin);
  }

  #containsStoredForm(value: unknown): boolean {
    if (!Array.isArray(value) && !isPlain(value)) return false;
    return Object.values(value).some((part) => this.#hasStoredForm(part) || this.#containsStoredForm(part));
  }

  #mergeFields(stored: Fields, before: Fields, after: Fields, path: Path): Fields {
    const names = new Set([stored, before, after].flatMap(Object.keys));
    const merged = Array.from(names, (name) => {
      const parts = [fieldOf(stored, name), fieldOf(before, name), fieldOf(after, name)] as const;
      const part = this.#merge(...parts, [...path, name]);
      if (part !== undefined && parts[0] === undefined && Object.hasOwn(before, name))
        this.overridden.push([...path, name]);
      return [name, part] as const;
    });
    return Object.fromEntries(merged.filter(([, value]) => value !== undefined));
  }

  #mergeElements(stored: unknown[], before: unknown[], after: unknown[], path: Path): unknown[] {
    if (stored.length !== before.length)
      throw new Refusal(path, 'the schema adds or drops elements here, so a change could lose some');
    // An element is known if it is the very object that the program got, or if it has not changed.
    const kept = new Set(after.map((element) => this.#origins.get(element)));
    const left = [...before.keys()].filter((at) => !kept.has(before[at]));
    const byLook = Map.groupBy(left.toReversed(), (at) => fingerprintOf(before[at]));
    for (const [look, twins] of byLook)
      if (new Set(twins.map((at) => fingerprintOf(stored[at]))).size > 1) byLook.delete(look);
    let hasNewObject = false;
    const sources = after.map((element) => {
      if (this.#origins.has(element)) return -1;
      const twins = byLook.get(fingerprintOf(element));
      if (twins?.length && isEqual(before[twins.at(-1)!], element)) return twins.pop()!;
      hasNewObject ||= typeof element === 'object';
      return -1;
    });
    const paired = new Set(sources);
    if (hasNewObject && left.some((at) => !paired.has(at) && hasHiddenData(stored[at], before[at])))
      throw new Refusal(
        path,
        'the elements have data that this schema does not show, which a copy would lose; change them in place',
      );
    return after.map((element, at) =>
      this.#merge(stored[sources[at]!], before[sources[at]!], element, [...path, at]),
    );
  }
}

function fingerprintOf(value: unknown): string | undefined {
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? `${part}n` : part));
}

/** Whether `stored` has a field, or digits of a number, that `shown` lacks. */
function hasHiddenData(stored: unknown, shown: unknown): boolean {
  if (JSON.isRawJSON(stored)) return /\d{16}/.test(stored.rawJSON.replace('.', ''));
  if (!Array.isArray(stored) && !isPlain(stored)) return false;
  return Object.entries(stored).some(([name, part]) => {
    const seen = fieldOf(shown, name);
    return seen === undefined || hasHiddenData(part, seen);
  });
}
