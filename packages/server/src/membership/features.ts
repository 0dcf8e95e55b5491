/**
 * The features that every member must have before any member uses them.
 *
 * Each release has a *feature level*, and has all features up to it. The cluster's level is the lowest one
 * that its members have reported (`version-monitor.ts`). It is agreed through the log, and never falls.
 *
 * The definition of an operation names its own level. For anything else, add a line here and ask
 * `hasFeature`: of the member before proposing or sending, and of `Members` while applying, where every
 * member gets the same answer.
 */
import type { FeatureLevel } from '../operation/definition.ts';

/** The level of this release. One that names no level has level 0. */
export const FEATURE_LEVEL: FeatureLevel = 3;
/**
 * The level of the release before it, to which `--hold-feature-level` keeps the way open. No older release is
 * let in as a peer, so every member can read what that one reads, whatever the cluster's level is.
 */
export const PREVIOUS_LEVEL: FeatureLevel = 2;

const FEATURES = {
  'member-keys': 1,
  'charged-claims': 2,
  'move-members': 2,
  certificates: 2,
  'backup-key': 3,
  'bounded-roles': 3,
  'registry-duty': 3,
  clock: 3,
  'certificate-issuers': 3,
} as const satisfies Record<string, FeatureLevel>;

export type Feature = keyof typeof FEATURES;

export function levelOfFeature(feature: Feature): number {
  return FEATURES[feature];
}

/** Writes a level into a version's build metadata, as in `3.7.0+level.1`. */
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
  if (releaseLevel < PREVIOUS_LEVEL) {
    return (
      `a release of feature level ${releaseLevel} is too old for this cluster, in which one of level ${FEATURE_LEVEL} runs: ` +
      `upgrade every member to the release of level ${PREVIOUS_LEVEL} first, or stop them all and upgrade them together`
    );
  }
  if (releaseLevel >= clusterLevel) return null;
  return (
    `a release of feature level ${releaseLevel} is too old for this cluster, which has level ${clusterLevel}: ` +
    'run the release that the other members run'
  );
}
