/** Called exactly once, with null on success. */
export type Done = (error: Error | null) => void;
/** Called exactly once, with an error or a result. */
export type Callback<T> = (error: Error | null, result: T | null) => void;
/** Returns false to stop the scan. */
export type RowVisitor = (key: Uint8Array, value: Uint8Array) => boolean;
