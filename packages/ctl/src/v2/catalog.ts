/** The v2 commands and their options. */
import type { FlagSpec, FlagSpecs, FlagType } from '../args/flags.ts';
import * as auth from './auth.ts';
import { backup } from './backup.ts';
import * as cluster from './cluster.ts';
import * as keys from './keys.ts';
import { DEFAULT_ENDPOINTS, type Session } from './session.ts';
import { execWatch, watch } from './watch.ts';

export interface V2Command {
  /** One word or two: `member add`. */
  readonly name: string;
  readonly usage: string;
  readonly summary: string;
  readonly run: (session: Session) => Promise<void>;
  readonly flags: FlagSpecs;
}

const flag =
  (type: FlagType, initial: string) =>
  (help: string, short?: string): FlagSpec => ({ type, default: initial, help, ...(short && { short }) });
const bool = flag('bool', 'false');
const text = flag('string', '');
const int = flag('int', '0');

const help = bool('show help', 'h');

export const v2Globals: FlagSpecs = {
  debug: bool('print each request as a curl command'),
  'no-sync': bool('use the given endpoints, not those that the members advertise'),
  output: flag('string', 'simple')('simple, extended or json', 'o'),
  'discovery-srv': text('domain whose SRV records name the endpoints', 'D'),
  'discovery-srv-name': text('suffix of the service name in those records'),
  'insecure-discovery': bool('accept SRV records of endpoints without TLS'),
  endpoints: flag('string', DEFAULT_ENDPOINTS)('client URLs, separated by commas'),
  endpoint: text('older name of --endpoints'),
  peers: text('older name of --endpoints', 'C'),
  'cert-file': text('client certificate'),
  'key-file': text('private key of the client certificate'),
  'ca-file': text('CA bundle to verify servers with'),
  username: text('name[:password]; a missing password is asked for', 'u'),
  timeout: flag('duration', '2s')('how long one endpoint may take to begin its response'),
  'total-timeout': flag('duration', '5s')('how long a request may take in all, except for a watch'),
  version: bool('print the version', 'v'),
  help,
};

const ttl = int('seconds until it expires');
const recursive = bool('include everything below the key', 'r');
const reading = { sort: bool('sort by key'), quorum: bool('make the read linearizable', 'q') };
const watching = { 'after-index': int('begin with the first change after this index'), recursive };
const roles = flag('list', '')('roles, separated by commas');
const permission = {
  path: text('a key, or a prefix followed by *'),
  read: bool('permission to read'),
  write: bool('permission to write'),
  readwrite: bool('permission to read and write'),
  rw: bool('short for --readwrite'),
};

function command(
  name: string,
  usage: string,
  summary: string,
  run: V2Command['run'],
  flags: FlagSpecs = {},
): V2Command {
  return { name, usage, summary, run, flags: { ...flags, help } };
}

export const v2Commands: readonly V2Command[] = [
  command('get', '<key>', 'Prints the value of a key', keys.get, reading),
  command('ls', '[key]', 'Lists a directory', keys.ls, {
    ...reading,
    recursive,
    p: bool('mark directories with a slash', 'p'),
  }),
  command('set', '<key> [value]', 'Sets a key, to standard input if no value is given', keys.set, {
    ttl,
    'swap-with-value': text('only if the key has this value'),
    'swap-with-index': int('only if the key was last modified at this index'),
  }),
  command('mk', '<key> [value]', 'Creates a key that must not exist', keys.mk, {
    ttl,
    'in-order': bool('create a numbered key in the directory <key>'),
  }),
  command('update', '<key> [value]', 'Changes a key that must exist', keys.update, { ttl }),
  command('rm', '<key>', 'Removes a key or a directory', keys.rm, {
    dir: bool('also if it is an empty directory'),
    recursive,
    'with-value': text('only if the key has this value'),
    'with-index': int('only if the key was last modified at this index'),
  }),
  command('mkdir', '<key>', 'Creates a directory that must not exist', keys.mkdir, { ttl }),
  command('setdir', '<key>', 'Creates a directory, replacing a key of that name', keys.setdir, { ttl }),
  command('updatedir', '<key>', 'Changes the TTL of a directory', keys.updatedir, { ttl }),
  command('rmdir', '<key>', 'Removes an empty directory or a key', keys.rmdir),
  command('watch', '<key>', 'Waits for a change', watch, {
    ...watching,
    forever: bool('go on until interrupted', 'f'),
  }),
  command(
    'exec-watch',
    '<key> -- <program> [arguments]',
    'Runs a program at each change',
    execWatch,
    watching,
  ),
  command('cluster-health', '', 'Checks every member', cluster.clusterHealth, {
    forever: bool('check every 10 seconds until interrupted', 'f'),
  }),
  command('member list', '', 'Lists the members', cluster.memberList),
  command('member add', '<name> <peerURL>', 'Adds a member', cluster.memberAdd),
  command('member update', '<ID> <peerURLs>', 'Changes the peer URLs of a member', cluster.memberUpdate),
  command('member remove', '<ID>', 'Removes a member', cluster.memberRemove),
  command('user list', '', 'Lists the users', auth.userList),
  command('user get', '<user>', 'Prints the roles of a user', auth.userGet),
  command('user add', '<user[:password]>', 'Adds a user', auth.userAdd),
  command('user passwd', '<user>', 'Changes the password of a user', auth.userPasswd),
  command('user grant', '<user>', 'Gives roles to a user', (session) => auth.userEdit(session, 'grant'), {
    roles,
  }),
  command('user revoke', '<user>', 'Takes roles from a user', (session) => auth.userEdit(session, 'revoke'), {
    roles,
  }),
  command('user remove', '<user>', 'Removes a user', auth.userRemove),
  command('role list', '', 'Lists the roles', auth.roleList),
  command('role get', '<role>', 'Prints the permissions of a role', auth.roleGet),
  command('role add', '<role>', 'Adds a role', auth.roleAdd),
  command(
    'role grant',
    '<role>',
    'Adds a permission',
    (session) => auth.roleEdit(session, 'grant'),
    permission,
  ),
  command(
    'role revoke',
    '<role>',
    'Removes a permission',
    (session) => auth.roleEdit(session, 'revoke'),
    permission,
  ),
  command('role remove', '<role>', 'Removes a role', auth.roleRemove),
  command('auth enable', '', 'Turns v2 authentication on', (session) => auth.setAuth(session, true)),
  command('auth disable', '', 'Turns v2 authentication off', (session) => auth.setAuth(session, false)),
  command('backup', '', 'Makes a data folder to start from with --force-new-cluster', backup, {
    'data-dir': text('data folder of the member'),
    'wal-dir': text('its log, if that is kept elsewhere'),
    'backup-dir': text('folder to create'),
    'backup-wal-dir': text('folder for the log of the backup, to keep it elsewhere'),
    'with-v3': bool('no effect: a backup always has the v3 keys'),
  }),
];
