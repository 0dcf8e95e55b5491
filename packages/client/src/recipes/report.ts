/**
 * Passes an error of a caller's function to its `onError`. Without one it is printed, so that none is silent.
 */
export async function report<Detail>(
  onError: ((error: unknown, detail: Detail) => unknown) | undefined,
  subject: string,
  error: unknown,
  detail: Detail,
): Promise<void> {
  if (onError === undefined) console.error(`${subject} has failed:`, error);
  else await onError(error, detail);
}
