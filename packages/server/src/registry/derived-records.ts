/** The records that follow from a registration: its health, its gRPC endpoint and its DNS record. */
import {
  checkTarget,
  type HealthRecord,
  KeyValue,
  parseRecord,
  parseServiceKey,
  SERVICES_PREFIX,
  serviceKey,
  toInstance,
} from '@quorate/client/internal';
import { hostPort } from '@quorate/client/recipes';
import type { Store } from '@quorate/mvcc';
import type { Zone } from '../config/registry.ts';
import type { Registered } from './checks.ts';
import { isExposed, keyOfName, ManagedRecord, recordOf, SKYDNS_PREFIX } from './skydns.ts';

export type KeyReader = Pick<Store, 'get'>;

/** A key whose value is not what it should be. */
export interface Change {
  readonly key: string;
  /** Null if it should not exist. */
  readonly value: string | null;
  /** That of the record which is stored now, or 0. */
  readonly modRevision: number;
}

/**
 * The key that stands for all records which are updated together with `key`. That is the registration's, or
 * for a DNS record that belongs to no instance, its own. @returns null for a key that concerns nobody
 */
export function ownerOf(key: string, { domain }: Zone): string | null {
  if (key.startsWith(SERVICES_PREFIX)) {
    const parsed = parseServiceKey(key);
    return parsed === null ? null : serviceKey(parsed.name, 'instances', parsed.id);
  }
  if (!key.startsWith(SKYDNS_PREFIX)) return null;
  const zoneKey = `${keyOfName(domain)}/`;
  if (!key.startsWith(zoneKey)) return key;
  const owner = SERVICES_PREFIX + key.slice(zoneKey.length).replace('/', '/instances/');
  return parseServiceKey(owner) === null ? key : owner;
}

/** @returns null if `owner` is not the key of a valid registration */
export function readInstance(store: KeyReader, owner: string): Registered | null {
  const key = instanceNamedBy(owner);
  const registration = key === null ? undefined : read(store, owner);
  if (key === null || registration === undefined) return null;
  const { name, id } = key;
  const instance = toInstance(name, id, registration, read(store, serviceKey(name, 'health', id)));
  return instance === null ? null : { ...instance, createRevision: registration.createRevision };
}

/** @param instance with the status that it should have, or null if there is none under `owner` */
export function changesOf(
  store: KeyReader,
  zone: Zone,
  owner: string,
  instance: Registered | null,
): Change[] {
  return wantedRecords(zone, owner, instance).flatMap(([key, value]) => {
    const stored = read(store, key);
    const isForeign = key.startsWith(SKYDNS_PREFIX) && stored && parseRecord(ManagedRecord, stored) === null;
    if (isForeign || value === (stored?.text ?? null)) return [];
    return [{ key, value, modRevision: stored?.modRevision ?? 0 }];
  });
}

function wantedRecords(zone: Zone, owner: string, instance: Registered | null): [string, string | null][] {
  const key = instanceNamedBy(owner);
  if (key === null) return [[owner, null]];
  const { name, id } = key;
  const passing = instance?.status === 'passing' ? instance : null;
  return [
    [serviceKey(name, 'health', id), instance && healthOf(instance)],
    [
      serviceKey(name, 'endpoints', id),
      passing && JSON.stringify({ Op: 0, Addr: hostPort(passing.address, passing.port) }),
    ],
    [keyOfName(`${id}.${name}.${zone.domain}`), passing && isExposed(zone, name) ? recordOf(passing) : null],
  ];
}

function healthOf(instance: Registered): string | null {
  const { check, revision, status, reason } = instance;
  if (check === undefined || status === 'pending') return null;
  return JSON.stringify({ revision, target: checkTarget(instance), status, reason } satisfies HealthRecord);
}

function instanceNamedBy(owner: string): { readonly name: string; readonly id: string } | null {
  return owner.startsWith(SERVICES_PREFIX) ? parseServiceKey(owner) : null;
}

function read(store: KeyReader, name: string): KeyValue | undefined {
  const record = store.get(Buffer.from(name));
  if (record === null) return undefined;
  const { key, value, lease } = record;
  return new KeyValue({
    key,
    value,
    lease,
    createRevision: BigInt(record.createRevision),
    modRevision: BigInt(record.modRevision),
    version: BigInt(record.version),
  });
}
