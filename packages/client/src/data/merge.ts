/**
 * Applies a program's change of a value to what is stored, as a three-way merge.
 *
 * A program sees only what its schema makes of a value. That may lack the fields of a newer program, and have
 * others transformed. So wherever the program has left a part alone, the stored part stays.
 */
import { type Fields, fieldOf, hasFields, isEqual, isPlain } from './shapes.ts';

/** Field names and array indexes, from the top of a value. */
export type Path = readonly (string | number)[];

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

/** Its message says why a change cannot be applied to the part at `path`. */
export class MergeError extends Error {
  readonly path: Path;

  constructor(path: Path, message: string) {
    super(message);
    this.path = path;
  }
}

export class Merge {
  /** The value to store. */
  readonly result: unknown;
  /** The places of `result` whose content comes from the program. */
  readonly changed: Path[] = [];
  /**
   * What a reader must find in the unchanged places of changed arrays and of moved parts. If it finds
   * something else, the schema has an order of its own, or reads the new place differently.
   */
  readonly expected: [Path, unknown][] = [];
  private readonly origins: Origins;
  /** For each part of `before`, the stored one. */
  private readonly storedParts: Origins;
  /** How many moved parts contain the place that is being merged. */
  private moveDepth = 0;

  /**
   * @param before what the schema has made of `stored`
   * @param after what the program has made of that
   * @throws MergeError
   */
  constructor(stored: unknown, before: unknown, after: unknown, origins: Origins) {
    this.origins = origins;
    this.storedParts = originsOf(before, stored);
    this.result = this.merge(stored, before, after, []);
  }

  private merge(stored: unknown, before: unknown, after: unknown, path: Path): unknown {
    const origin = this.origins.get(after);
    if (origin === undefined || origin === before || isEqual(before, after))
      return this.mergeInPlace(stored, before, after, path);
    // The program has moved this part here. What the schema hides belongs to the part, and not to the place.
    if (!this.hasStoredForm(after)) return this.mergeInPlace(undefined, undefined, after, path);
    this.moveDepth++;
    const moved = this.mergeInPlace(this.storedParts.get(origin), origin, after, path);
    this.moveDepth--;
    return moved;
  }

  private mergeInPlace(stored: unknown, before: unknown, after: unknown, path: Path): unknown {
    if (isEqual(before, after)) {
      if (this.moveDepth > 0 || path.some((step) => typeof step === 'number'))
        this.expected.push([path, before]);
      return stored;
    }
    if (isPlain(stored) && hasFields(before) && hasFields(after))
      return this.mergeFields(stored, before, after, path);
    if (Array.isArray(stored) && Array.isArray(before) && Array.isArray(after) && !isEqual(stored, before))
      return this.mergeElements(stored, before, after, path);
    if (this.containsStoredForm(after))
      return Array.isArray(after)
        ? after.map((element, at) => this.merge(undefined, undefined, element, [...path, at]))
        : this.mergeFields({}, {}, after as Fields, path);
    if (!isEqual(stored, after)) this.changed.push(path);
    return after;
  }

  /** Whether the program was given this part, and it is stored otherwise than the schema shows it. */
  private hasStoredForm(part: unknown): boolean {
    const origin = this.origins.get(part);
    const stored = this.storedParts.get(origin);
    return stored !== undefined && !isEqual(stored, origin);
  }

  private containsStoredForm(value: unknown): boolean {
    if (!Array.isArray(value) && !isPlain(value)) return false;
    return Object.values(value).some((part) => this.hasStoredForm(part) || this.containsStoredForm(part));
  }

  private mergeFields(stored: Fields, before: Fields, after: Fields, path: Path): Fields {
    const names = new Set([stored, before, after].flatMap(Object.keys));
    const merged = Array.from(names, (name) => {
      const parts = [fieldOf(stored, name), fieldOf(before, name), fieldOf(after, name)] as const;
      return [name, this.merge(...parts, [...path, name])] as const;
    });
    return Object.fromEntries(merged.filter(([, value]) => value !== undefined));
  }

  private mergeElements(stored: unknown[], before: unknown[], after: unknown[], path: Path): unknown[] {
    if (stored.length !== before.length)
      throw new MergeError(path, 'the schema adds or drops elements here, so a change could lose some');
    const pairs = new Pairs(before, after);
    pairs.pairBy(
      (element) => element,
      (element) => this.origins.get(element) ?? element,
    );
    pairs.pairBy(fingerprintOf);
    const mayLoseFields = pairs.removed.some((at) => hasHiddenData(stored[at], before[at]));
    if (!pairs.pairByField() && mayLoseFields)
      throw new MergeError(
        path,
        'the elements have data that this schema does not show, and no field tells which new one replaces which; change them in place',
      );
    return after.map((element, at) => {
      const source = pairs.sources[at] ?? -1;
      return this.merge(stored[source], before[source], element, [...path, at]);
    });
  }
}

/** The usual names of a field that identifies an element, with the surest first. */
const ID_FIELDS = ['id', '_id', 'uuid', 'key', 'name'];

type KeyOf = (element: unknown) => unknown;

/** Finds out which element of an array each element of its changed version comes from. */
class Pairs {
  /** For each index of `after`, that of `before`. */
  readonly sources: (number | undefined)[] = [];
  /** The indexes of `before` and of `after` that have no partner so far. */
  removed: number[];
  private added: number[];
  private readonly before: unknown[];
  private readonly after: unknown[];

  constructor(before: unknown[], after: unknown[]) {
    this.before = before;
    this.after = after;
    this.removed = [...before.keys()];
    this.added = [...after.keys()];
  }

  /** Pairs the elements whose keys are equal, in their order. */
  pairBy(keyOfOld: KeyOf, keyOfNew: KeyOf = keyOfOld): void {
    for (const [at, source] of this.matches(keyOfOld, keyOfNew)) this.sources[at] = source;
    const taken = new Set(this.sources);
    this.removed = this.removed.filter((at) => !taken.has(at));
    this.added = this.added.filter((at) => this.sources[at] === undefined);
  }

  /**
   * Pairs changed copies by a field that differs between all old elements: by an id, or else by their texts.
   * An equal count or flag says nothing, since a new element can have that of a removed one.
   * @returns false if that is needed, and there is no such field or two of them disagree
   */
  pairByField(): boolean {
    const { before, after, removed, added } = this;
    if (removed.length === 0 || !added.some((at) => typeof after[at] === 'object')) return true;
    const sample = before[removed[0]!];
    const keyOf =
      (name: string): KeyOf =>
      (element) =>
        fingerprintOf(fieldOf(element, name));
    const unique = Object.keys(sample ?? {}).filter(
      (name) => new Set(before.map(keyOf(name))).size === before.length,
    );
    const id = ID_FIELDS.find((name) => unique.includes(name));
    const names = id ? [id] : unique.filter((name) => typeof fieldOf(sample, name) === 'string');
    const [found = [], ...others] = names.map((name) => this.matches(keyOf(name), keyOf(name)));
    if (found.length === 0 || others.some((other) => !isEqual(other, found))) return false;
    this.pairBy(keyOf(names[0]!));
    return true;
  }

  private matches(keyOfOld: KeyOf, keyOfNew: KeyOf): [at: number, source: number][] {
    const byKey = Map.groupBy(this.removed.toReversed(), (at) => keyOfOld(this.before[at]));
    return this.added.flatMap((at) => {
      const source = byKey.get(keyOfNew(this.after[at]))?.pop();
      return source === undefined ? [] : [[at, source]];
    });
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
