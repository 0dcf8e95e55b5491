/**
 * The features that every member must have before any member uses them.
 *
 * Each release has a *feature level*, and has all features up to it. The cluster's level is the lowest one
 * that its members have reported (`version-monitor.ts`). It is agreed through the log, and never falls.
 *
 * To add a feature, add a line with a level above that of the last release. Entries of the kinds in
 * `operations` are then refused below that level. For anything else, ask `hasFeature`: of the member before
 * proposing or sending, and of `Members` while applying, where every member gets the same answer.
 */

interface FeatureFacts {
  readonly level: number;
  /** The kinds of log entries that members below this level cannot decode. */
  readonly operations?: readonly string[];
}

const FEATURES = {
  'answer-limits': { level: 1 },
  procedures: { level: 1, operations: ['procedure'] },
  move: { level: 1, operations: ['move'] },
  stamps: { level: 1 },
  'member-keys': { level: 1, operations: ['member-key'] },
  limits: { level: 1, operations: ['quota-set', 'quota-delete', 'quota-count', 'user-limits'] },
} as const satisfies Record<string, FeatureFacts>;

export type Feature = keyof typeof FEATURES;

/** The kinds that the table names. `../apply/operations.ts` has the compiler check that each exists. */
export type GatedKind = Extract<(typeof FEATURES)[Feature], { operations: unknown }>['operations'][number];

const ALL_FACTS: readonly FeatureFacts[] = Object.values(FEATURES);

/** The level of this release. One that names no level has level 0. */
export const FEATURE_LEVEL: number = Math.max(...ALL_FACTS.map(({ level }) => level));

const OPERATION_LEVELS: ReadonlyMap<string, number> = new Map(
  ALL_FACTS.flatMap(({ level, operations = [] }) => operations.map((kind) => [kind, level] as const)),
);

export function levelOfFeature(feature: Feature): number {
  return FEATURES[feature].level;
}

export function levelOfOperation({ kind }: { readonly kind: string }): number {
  return OPERATION_LEVELS.get(kind) ?? 0;
}

/**
 * Writes a level into a version's build metadata, as in `3.7.0+level.1`. Releases of level 0 accept and store
 * such a version, whereas a new kind of entry would stop them.
 */
export function withLevel(version: string, level: number): string {
  return level === 0 ? version : `${version}+level.${level}`;
}

/** The inverse of `withLevel`. */
export function splitLevel(text: string): { readonly version: string; readonly level: number } {
  const match = /^(.*)\+level\.(\d{1,6})$/.exec(text);
  return match === null ? { version: text, level: 0 } : { version: match[1]!, level: Number(match[2]) };
}

/** Why a release cannot take part in a cluster, or null if it can. */
export function whyTooOld(releaseLevel: number, clusterLevel: number): string | null {
  if (releaseLevel >= clusterLevel) return null;
  return (
    `a release of feature level ${releaseLevel} is too old for this cluster, which has level ${clusterLevel}: ` +
    'run the release that the other members run'
  );
}
