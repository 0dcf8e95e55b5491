/**
 * The names of clusters that are made from others. That of a recovered cluster includes the hash of the one
 * that it replaces. So all of its nodes, also later ones, know whom they must tell to stop.
 */
import type { Env } from './env.ts';

export function newClusterName(env: Env, replaced: Uint8Array | null): string {
  const unique = Buffer.from(Array.from({ length: 8 }, () => env.random(256))).toString('hex');
  return replaced === null
    ? `imported-${unique}`
    : `recovered-${Buffer.from(replaced).toString('hex')}-${unique}`;
}

/** Whether the name is one of `newClusterName`. */
export function isNewClusterName(clusterName: string): boolean {
  return /^imported-[\da-f]{16}$/.test(clusterName) || replacedBy(clusterName) !== null;
}

/** The hash of the cluster that the one of this name replaces, or null. */
export function replacedBy(clusterName: string): Uint8Array | null {
  const hex = /^recovered-([\da-f]{32})-[\da-f]{16}$/.exec(clusterName)?.[1];
  return hex === undefined ? null : Buffer.from(hex, 'hex');
}
