/**
 * The stored form of the service registry, shared by clients and members. Below `/quorate/services/NAME/`:
 *
 *     instances/ID   the registration, written by the service
 *     health/ID      the result of its check, written by the leader
 *     endpoints/ID   the address of a passing instance for etcd's `naming` package, written by the leader
 */
import * as v from 'valibot';
import type { KeyValue } from '../base/response.ts';
import type { Instance, Registration } from './instance.ts';
import { Label, RegistrationSchema, text } from './schemas.ts';
import { parseRecord, validate } from './validation.ts';

/** Each service has a folder of keys below this prefix. */
export const SERVICES_PREFIX = '/quorate/services/';

export interface HealthRecord {
  /** The revision of the registration that was checked. */
  readonly revision: number;
  /** The `checkTarget` of that registration. Records of earlier releases have none. */
  readonly target?: string | undefined;
  readonly status: 'passing' | 'failing';
  readonly reason: string;
}

const Health: v.GenericSchema<HealthRecord> = v.object({
  revision: v.number(),
  target: v.optional(v.string()),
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
  // A pass still counts after the instance has registered again, unless it was removed in between. A failure
  // does not, because registering is how a service that has restarted asks for a new check.
  const stillPasses =
    result?.status === 'passing' &&
    result.revision >= registration.createRevision &&
    result.target === checkTarget(fields);
  return result?.revision === instance.revision || stillPasses
    ? { ...instance, status: result.status, reason: result.reason }
    : { ...instance, status: 'pending' };
}

/** Everything of a registration that the result of its check depends on. */
export function checkTarget({ address, port, check }: Registration): string {
  return JSON.stringify([address, port, check]);
}
