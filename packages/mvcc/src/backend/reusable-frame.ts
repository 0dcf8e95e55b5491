import { EMPTY } from '../bytes.ts';

/** A `RecordFrame` that its maker points at one stored record after another. */
export const reusableFrame = () => ({ bytes: EMPTY as Uint8Array, start: 0, end: 0, owner: null });
export type ReusableFrame = ReturnType<typeof reusableFrame>;
