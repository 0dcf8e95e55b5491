/**
 * The stored form of the service registry, shared by clients and members. Below `/quorate/services/NAME/`:
 *
 *     instances/ID   the registration, written by the service
 *     health/ID      the result of its check, written by the leader
 *     endpoints/ID   the address of a passing instance for etcd's `naming` package, written by the leader
 */
import * as v from 'valibot';
import type { KeyValue } from '../response.ts';
import type { Instance, Registration } from './instance.ts';
import { Label, RegistrationSchema, text } from './schemas.ts';
import { parseRecord, validate } from './validation.ts';

export const SERVICES_PREFIX = '/quorate/services/';

export interface HealthRecord {
  /** The revision of the registration that was checked. */
  readonly revision: number;
  readonly status: 'passing' | 'failing';
  readonly reason: string;
}

const Health: v.GenericSchema<HealthRecord> = v.object({
  revision: v.number(),
  status: v.picklist(['passing', 'failing']),
  reason: text(256),
});

/** @throws ClientError INVALID_ARGUMENT */
export function parseRegistration(input: unknown): Registration {
  return validate(RegistrationSchema, input);
}

export type RecordKind = 'instances' | 'health' | 'endpoints';

export function serviceKey(name: string, kind: RecordKind, id: string): string {
  return `${SERVICES_PREFIX}${name}/${kind}/${id}`;
}

/** @param key below `SERVICES_PREFIX`. @returns null if it is not a key of the registry */
export function parseServiceKey(key: string): { name: string; kind: RecordKind; id: string } | null {
  const [name, kind, id, extra] = key.slice(SERVICES_PREFIX.length).split('/', 4);
  if (kind !== 'instances' && kind !== 'health' && kind !== 'endpoints') return null;
  return extra === undefined && v.is(Label, name) && v.is(Label, id) ? { name, kind, id } : null;
}

/** Name and id are taken from the key, since that is what permissions protect. @returns null if invalid */
export function toInstance(
  name: string,
  id: string,
  registration: KeyValue | undefined,
  health: KeyValue | undefined,
): Instance | null {
  const fields = parseRecord(RegistrationSchema, registration);
  if (registration === undefined || fields === null) return null;
  const instance = { ...fields, name, id, revision: registration.modRevision, reason: '' };
  if (fields.check === undefined) return { ...instance, status: 'passing' };
  const result = parseRecord(Health, health);
  return result?.revision === instance.revision
    ? { ...instance, ...result }
    : { ...instance, status: 'pending' };
}
