/** Measured, with the spare room of a `Map`. */
const ENTRY_BYTES = 75;
/** Neighbouring revisions share an entry, with two bits each. That many fit into a small integer. */
const GROUP_SIZE = 15;
const IS_PRESENT = 1;
const IS_LATER = 2;

/** A map from revision to flag, sharded because rehashing one large map would stall the event loop. */
export class RevisionMap {
  readonly #maps: Map<number | string, number>[] = [];
  /** An estimate of its memory. */
  bytes = 0;

  add(main: number, sub: number, later: boolean): void {
    const group = Math.floor(main / GROUP_SIZE);
    this.#maps[group & 63] ??= new Map();
    const map = this.#maps[group & 63]!;
    const name = entryName(group, sub);
    const bits = map.get(name) ?? 0;
    if (bits === 0) this.bytes += ENTRY_BYTES;
    const shift = shiftOf(main);
    map.set(name, (bits & ~(IS_LATER << shift)) | ((later ? IS_PRESENT | IS_LATER : IS_PRESENT) << shift));
  }

  get(main: number, sub: number): boolean | undefined {
    const group = Math.floor(main / GROUP_SIZE);
    const bits = (this.#maps[group & 63]?.get(entryName(group, sub)) ?? 0) >> shiftOf(main);
    return (bits & IS_PRESENT) === 0 ? undefined : (bits & IS_LATER) !== 0;
  }
}

function shiftOf(main: number): number {
  return 2 * (main % GROUP_SIZE);
}

function entryName(group: number, sub: number): number | string {
  return group < 2 ** 40 && sub < 2 ** 12 ? group * 2 ** 12 + sub : `${group}.${sub}`;
}
