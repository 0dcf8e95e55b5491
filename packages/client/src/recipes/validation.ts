/** Validates arguments and stored records. */
import * as v from 'valibot';
import { localError } from '../base/errors.ts';
import type { KeyValue } from '../base/response.ts';

/** A valibot schema, described by its shape so that the declarations do not depend on valibot. */
interface Schema<Output> {
  readonly async: false;
  readonly '~types'?: { readonly output: Output } | undefined;
}

/** @throws ClientError INVALID_ARGUMENT, which names the first invalid field */
export function validate<Output>(schema: Schema<Output>, input: unknown): Output {
  const result = v.safeParse(schema as v.GenericSchema<unknown, Output>, input, { abortEarly: true });
  if (result.success) return result.output;
  const [issue] = result.issues;
  const path = v.getDotPath(issue);
  throw localError('INVALID_ARGUMENT', path === null ? issue.message : `${path}: ${issue.message}`);
}

const MAX_RECORD_BYTES = 64 * 1024;

/** Anybody with write access can store anything, so a record that is not valid reads as null. */
export function parseRecord<Output>(schema: Schema<Output>, kv: KeyValue | undefined): Output | null {
  if (kv === undefined || kv.value.length > MAX_RECORD_BYTES) return null;
  try {
    return validate(schema, kv.json());
  } catch {
    return null;
  }
}
