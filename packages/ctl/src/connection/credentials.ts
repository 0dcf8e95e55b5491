/** Turns `--user` and `--password`, or their `--dest-` counterparts, into a client's credentials. */
import type { Credentials } from '@quorate/client/core';
import type { Io } from '../io/io.ts';

/** Splits `name:password` at the first colon. The password is undefined when there is no colon. */
export function splitUser(text: string): { name: string; password: string | undefined } {
  const colon = text.indexOf(':');
  if (colon < 0) return { name: text, password: undefined };
  return { name: text.slice(0, colon), password: text.slice(colon + 1) };
}

/**
 * With a separate password, `user` is the whole name and may contain colons. Like etcdctl, this treats an
 * empty name or password as no credentials.
 * @param prompt shown when neither flag holds the password
 */
export async function readCredentials(
  io: Io,
  user: string,
  password: string,
  prompt: string,
): Promise<Credentials | undefined> {
  if (user === '') return undefined;
  if (password !== '') return { username: user, password };
  const given = splitUser(user);
  const secret = given.password ?? (await (await import('../io/prompt.ts')).promptPassword(io, prompt));
  return given.name === '' || secret === '' ? undefined : { username: given.name, password: secret };
}
