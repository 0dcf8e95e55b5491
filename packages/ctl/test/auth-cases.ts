/** Like `cases.ts`, for users, roles and credentials. These run in order on a fresh pair of servers. */
import { type Case, c } from './cases.ts';

const lines = (...texts: string[]): Case[] => texts.map((text) => c(text));
const inEveryFormat = (line: string): Case[] =>
  ['simple', 'json', 'fields', 'protobuf', 'table'].map((format) => c(`${line} -w ${format}`));
const asRoot = (line: string): Case => c(line, { env: { ETCDCTL_USER: 'root:secret' } });

export const authCases: readonly Case[] = [
  // Wrong arguments.
  ...['enable', 'disable', 'status'].map((command) => c(`auth ${command} x`)),
  ...['add', 'delete', 'get a b', 'list x', 'passwd', 'grant-role a', 'revoke-role a'].map((rest) =>
    c(`user ${rest}`),
  ),
  ...['add', 'delete a b', 'get', 'list x', 'grant-permission r read', 'revoke-permission r'].map((rest) =>
    c(`role ${rest}`),
  ),

  // Users, and every way to give a new password. The logins below prove what was stored.
  ...lines(
    'auth status',
    'auth enable',
    'user list',
    'role list -w fields',
    'role list -w fields --hex',
    'user add root:secret',
    'user add root:again',
    'user add :x',
    "user add '' --no-password",
    'user add colons:a:b -w json',
    'user add a:b --new-user-password flag -w fields',
    'user add certified --no-password --new-user-password ignored',
  ),
  c('user add alice', { stdin: '' }),
  c('user add alice', { stdin: 'one\ntwo\n' }),
  c('user add alice', { stdin: 'two words\r\ntwo words' }),
  c('user add bob --interactive=false', { stdin: '  first second\n' }),
  ...inEveryFormat('user list'),

  // Roles and permissions.
  ...lines(
    'role add app',
    'role add app',
    "role add ''",
    'role add wide -w protobuf',
    'role get app',
    'role get missing',
    'role grant-permission missing read a',
  ),
  ...[
    'execute a',
    'read a --prefix --from-key',
    "read '' --prefix --from-key",
    'read a b --prefix',
    'read a b --from-key',
    'read b a',
    'readwrite app/ --prefix',
    'READ one -w json',
    'write one -w fields',
    'read c e',
    'Write z --from-key',
    'read ÿ --prefix',
  ].map((rest) => c(`role grant-permission app ${rest}`)),
  ...inEveryFormat('role get app'),
  ...inEveryFormat('role list'),
  ...lines(
    "role grant-permission wide read '' --prefix",
    "role grant-permission wide write '' x",
    'role get wide --hex',
    'user get alice',
    'user get missing',
    'user grant-role alice missing',
    'user grant-role alice wide',
    'user grant-role alice app -w json',
    'user get alice --detail',
    'user get alice --detail -w json',
  ),
  ...inEveryFormat('user get alice'),
  ...["wide '' --from-key", "wide ''", 'app c d', 'app c e', 'app one -w fields', 'app ÿ --prefix'].map(
    (rest) => c(`role revoke-permission ${rest}`),
  ),
  ...lines(
    'user revoke-role alice wide',
    'user revoke-role alice wide',
    'role delete wide',
    'role delete wide',
  ),

  // Credentials are ignored until authentication is enabled.
  ...lines(
    'put app/a 1 --user root:wrong',
    'auth enable',
    'auth status',
    'get app/a',
    'get app/a --user root:wrong',
    'get app/a --user root:',
    'get app/a --user root --password secret',
    'get app/a --user root:secret --password=',
    'get app/a --password secret',
    'get app/a --user root:secret --auth-jwt-token invalid',
    'get app/a --user certified:ignored',
    'user get colons --user colons:a:b',
    'user get a:b --user a:b --password flag',
    'user get bob --user bob:first',
    'user list --user bob:first',
    'get app/a --user bob:first',
    'watch app/a --user bob:first',
    'endpoint health --user bob:first',
    'endpoint health --user bob:wrong',
  ),
  ...inEveryFormat('auth status --user root:secret'),
  c('txn --user alice', { stdin: 'two words\n\nput app/a after-the-password\n\n\n' }),
  c('get app/a', { env: { ETCDCTL_USER: 'alice', ETCDCTL_PASSWORD: 'two words' } }),
  c('get app/a', { env: { ETCDCTL_AUTH_JWT_TOKEN: 'invalid' } }),
  c('endpoint health --user root', { stdin: 'secret\n' }),
  c('endpoint status --user root:wrong', {
    differs: {
      reason: 'a failed login at one endpoint should not hide the status of the others',
      code: 1,
      stderr:
        'Failed to get the status of endpoint ENDPOINT (etcdserver: authentication failed, invalid user ID or password)\n',
    },
  }),
  c('user passwd bob --user root', { stdin: 'new\nnew\nsecret\n' }),
  c('user get bob --user bob:first'),
  c('user get bob --user bob:new'),
  c('user passwd bob --interactive=false --user root:secret -w json', { stdin: 'newer' }),
  c('user get bob --user bob:newer'),

  // Root is protected while authentication is enabled.
  ...[
    'user get root --detail',
    'role get root -w json',
    'user delete root',
    'role delete root',
    'user revoke-role root root',
    'user delete bob',
    'user delete bob',
    'auth disable -w json',
  ].map(asRoot),
  ...lines('user revoke-role root root', 'auth enable', 'auth status'),
];
