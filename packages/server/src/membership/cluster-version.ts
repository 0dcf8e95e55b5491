/** etcd version numbers. The cluster version is the lowest `MAJOR.MINOR` among the members, with patch 0. */
import { DomainError } from '../errors.ts';

/** The cluster version until every member has reported its own (sem-197). */
export const LOWEST_CLUSTER_VERSION = '3.0.0';

export interface Version {
  readonly major: number;
  readonly minor: number;
}

/** `3.7`, `3.7.2`, or `3.7.2-rc.1+build`. */
const VERSION_PATTERN = /^(\d{1,6})\.(\d{1,6})(?:\.\d{1,6}(?:-[\w.-]+)?(?:\+[\w.-]+)?)?$/;

export function parseVersion(text: string): Version | null {
  const match = VERSION_PATTERN.exec(text);
  return match === null ? null : { major: Number(match[1]), minor: Number(match[2]) };
}

export function compareVersions(one: Version, other: Version): number {
  return one.major - other.major || one.minor - other.minor;
}

/** `3.7.2` and `3.7.0` are the same cluster version. */
export function clusterVersionOf(release: Version): string {
  return `${release.major}.${release.minor}.0`;
}

export function majorMinor(version: string): string {
  const release = parseVersion(version);
  return release === null ? version : `${release.major}.${release.minor}`;
}

/** Validates a downgrade target, which must be exactly one minor version below the cluster's (sem-194). */
export function downgradeTargetOf(target: string, clusterVersion: string | null): string | DomainError {
  const wanted = parseVersion(target);
  if (wanted === null) return new DomainError('WRONG_DOWNGRADE_VERSION_FORMAT');
  const current = clusterVersion === null ? null : parseVersion(clusterVersion);
  if (current === null) return new DomainError('CLUSTER_VERSION_UNAVAILABLE');
  const isNext = wanted.major === current.major && wanted.minor === current.minor - 1;
  return isNext ? clusterVersionOf(wanted) : new DomainError('INVALID_DOWNGRADE_TARGET_VERSION');
}
