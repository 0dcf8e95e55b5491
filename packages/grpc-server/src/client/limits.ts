/** The limits that the client announces to the server and then enforces. */

/** Receive windows, per stream and for the connection. */
export const CALL_WINDOW_BYTES = 1024 * 1024;
export const CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024;
export const MAX_HEADER_BYTES = 16 * 1024;
