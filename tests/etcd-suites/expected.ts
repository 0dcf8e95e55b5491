/** The tests of etcd that fail here, by their cause. A name is the test's package, a colon, and the test. */

export interface Cause {
  readonly why: string;
  /** The page and heading that describe a deliberate difference. */
  readonly docs?: string;
  readonly tests: readonly string[];
}

export const EXPECTED: readonly Cause[] = [];
