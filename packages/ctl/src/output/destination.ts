import type { FlagValues } from '../args/flags.ts';
import type { Io } from '../io/io.ts';

/** Where a command prints, and the global flags that say how. Its `Context` is one. */
export interface Destination {
  readonly io: Io;
  readonly globals: FlagValues;
  readonly hex: boolean;
}
