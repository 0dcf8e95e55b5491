/** Callbacks for one event, called synchronously in the order they were added. */
export class Listeners<T> {
  readonly #listeners: ((value: T) => void)[] = [];

  add(listener: (value: T) => void): void {
    this.#listeners.push(listener);
  }

  /** Adds a listener ahead of those added so far. */
  prepend(listener: (value: T) => void): void {
    this.#listeners.unshift(listener);
  }

  emit(value: T): void {
    for (const listener of this.#listeners) listener(value);
  }
}
