/** The pods of a StatefulSet, and how their commands wait for the cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClientError } from '@quorate/client';
import type { Authorities } from '@quorate/server/pki';

export interface PodSet {
  readonly replicas: number;
  /** A pod's host name, with `{n}` for its ordinal. */
  readonly hosts: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly authorities: Authorities;
  readonly say: (text: string) => void;
}

export const MAX_REPLICAS = 9;
/**
 * `resize` writes the number of members here, so that a pod which is about to go does not join again. `roll`
 * deletes it once those pods are gone, since the volumes may be installed with another number later.
 */
export const REPLICAS_KEY = '/quorate/replicas';
export const ASK_TIMEOUT_MS = 3_000;
const RETRY_MS = 500;

export const hostAt = ({ hosts }: PodSet, ordinal: number): string => hosts.replace('{n}', String(ordinal));
export const ordinals = (count: number): number[] => Array.from({ length: count }, (_, ordinal) => ordinal);

/** The pod must wait, for the reason that is the message. */
export class NotYet extends Error {}

export async function untilDone<T>({ say }: PodSet, attempt: () => Promise<T>): Promise<T> {
  for (let last = ''; ; await sleep(RETRY_MS)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ClientError || error instanceof NotYet)) throw error;
      const kind = error instanceof ClientError ? error.code : error.message;
      if (kind !== last) say(`Waiting for the cluster: ${error.message}`);
      last = kind;
    }
  }
}
