import { jsonField } from '../../base/bytes.ts';

/** A delivery or a dead letter, as the HTTP API and the command line print it. */
export function itemToJson({
  id,
  value,
  ...rest
}: {
  readonly id: string;
  readonly value: Uint8Array;
}): object {
  return { id, ...jsonField('value', value), ...rest };
}
