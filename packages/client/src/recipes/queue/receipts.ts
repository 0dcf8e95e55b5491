/** A receipt names one delivery: `ID-TOKEN`, followed by `-COUNT` if that many deliveries share its lease. */
import { localError } from '../../base/errors.ts';

export interface Receipt {
  readonly id: string;
  /** The revision that created the claim. */
  readonly token: number;
  /** How many items were taken together. */
  readonly count: number;
}

/** The token is never 0, which would compare equal to a claim that does not exist. */
const RECEIPT = /^(\d{16})-([1-9]\d{0,15})(?:-([1-9]\d?))?$/;

export function formatReceipt({ id, token, count }: Receipt): string {
  return count === 1 ? `${id}-${token}` : `${id}-${token}-${count}`;
}

export function parseReceipt(receipt: string): Receipt {
  const [, id, token, count = 1] = RECEIPT.exec(receipt) ?? [];
  if (id === undefined) throw localError('INVALID_ARGUMENT', 'the receipt is malformed');
  return { id, token: Number(token), count: Number(count) };
}
