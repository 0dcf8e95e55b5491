/** cert issue: makes a client certificate with the authority of `quorate init`. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Run } from '../command.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { setupDirectoryOf } from '../program/setup-directory.ts';
import { offline } from './offline.ts';

export const issue: Run = async ({ io }, { args, flags }) => {
  const [user = ''] = args;
  if (args.length !== 1 || !/^[\p{L}\p{N}_][\p{L}\p{N}_.@:+-]{0,63}$/u.test(user))
    throw badArgs('cert issue takes the name of a user, of up to 64 letters, digits and ._@:+-');
  const validityMs = flags.durationMs('valid-for');
  if (validityMs < 1000) throw badArgs('--valid-for must be at least 1s');
  const folder = setupDirectoryOf(io.env) ?? '';
  if (!existsSync(join(folder, 'pki', 'client-ca.key')))
    throw new CommandError(
      ExitCode.ERROR,
      'there is no authority here: run this on a member that `quorate init` or `quorate join` set up, as its user',
    );
  const out = flags.string('out') || user;
  const { cert, key, ca } = await offline((tools) => tools.issueUserCertificate(folder, user, validityMs));
  const files = { 'client.key': key, 'client.crt': cert, 'ca.crt': ca };
  mkdirSync(out, { recursive: true, mode: 0o700 });
  // A key that is in use must not be replaced.
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(out, name), text, { flag: 'wx', mode: 0o600 });
  io.stdout(
    `--cacert ${join(out, 'ca.crt')} --cert ${join(out, 'client.crt')} --key ${join(out, 'client.key')}\n`,
  );
};
