/** Something that is wrong for the time being. It is announced when it appears or changes. */
export class Problem {
  description: string | null = null;
  readonly #warn: (description: string) => void;

  constructor(warn: (description: string) => void) {
    this.#warn = warn;
  }

  set(description: string | null): void {
    if (description !== null && description !== this.description) this.#warn(description);
    this.description = description;
  }
}
