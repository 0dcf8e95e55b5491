/** What the console does when others write too, calls are slow, logins end, or it cannot know something. */
import { once } from 'node:events';
import { type Client, connect, op, prefix } from '@quorate/client';
import { Queue, ServiceRegistry } from '@quorate/client/recipes';
import { connect as connectAsPage } from '@quorate/client/web';
import { AlarmRequest_AlarmAction, AlarmType, services } from '@quorate/proto';
import { startQuorate } from '@quorate/testing';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHROMIUM, launchBrowser } from './browser.ts';
import { Tab, WAIT } from './tab.ts';

const stack = new AsyncDisposableStack();
let browser: Browser;
let admin: Client;
let endpoint: string;

const open = (address: string, user?: string, locale = 'en-US') =>
  Tab.open(browser, `http://${endpoint}/console/#/${address}`, user, { locale });
const text = async (key: string) => (await admin.kv.get(key))?.text;
const fileOf = (entries: [string, string][]) =>
  Buffer.from(entries.map(([key, value]) => JSON.stringify({ key, value })).join('\n'));

beforeAll(async () => {
  if (CHROMIUM === null) return;
  browser = stack.use(await launchBrowser());
  const flags = ['--bcrypt-cost=4', '--enable-service-registry', '--health-check-allow=127.0.0.1/32'];
  ({ endpoint } = stack.adopt(await startQuorate({ flags, readyTimeoutMs: WAIT.timeout }), (each) =>
    each.stop(),
  ));
  const auth = { username: 'root', password: 'root-password' };
  admin = stack.use(connect({ endpoints: endpoint, auth, callTimeoutMs: WAIT.timeout }));
}, 600_000);
afterAll(() => stack.disposeAsync());

describe.skipIf(CHROMIUM === null)('the console writes only what the user has seen', () => {
  test('an import writes exactly its preview, or asks again, and names the TTLs that it removes', async () => {
    await admin.kv.put('/import/named', 'old');
    await admin.kv.put('/import/unnamed', 'same');
    await admin.kv.put('/import/expiring', 'same', { ttlSec: 7200 });
    const tab = await open('keys');
    await tab.click('Import');
    await tab.preview(
      fileOf([
        ['/import/named', 'mine'],
        ['/import/unnamed', 'same'],
        ['/import/expiring', 'same'],
      ]),
    );
    await tab.sees('It removes the TTL of 1 key');
    await tab.sees('The value is the same. The TTL is removed');
    for (const key of ['/import/named', '/import/unnamed']) await admin.kv.put(key, 'theirs');
    await tab.answer('Import');
    await tab.sees('Keys have changed since the preview, so here is a new one. 0 of 2');
    await tab.sees('0 added, 3 changed');
    expect([await text('/import/named'), await text('/import/unnamed')]).toEqual(['theirs', 'theirs']);
    await tab.confirm('Import');
    expect([await text('/import/named'), await text('/import/unnamed')]).toEqual(['mine', 'same']);
  });

  test('an import that is stopped says how far it came, and can go on', async () => {
    const tab = await open('keys');
    await tab.click('Import');
    await tab.preview(fileOf(Array.from({ length: 300 }, (_, at) => [`/many/${at}`, 'value'])));
    await tab.sees('300 added');
    const write = await tab.hold('kv/txn');
    await tab.answer('Import');
    await write.arrived;
    await tab.click('Stop');
    write.release();
    await tab.sees('It was stopped. 128 of 300 changes have been written.');
    expect(await admin.kv.count(prefix('/many/'))).toBe(128);
    await tab.confirm('Import');
    expect(await admin.kv.count(prefix('/many/'))).toBe(300);
  });

  test('a diff has changes that lie far apart, and those of white space alone', async () => {
    const numbers = (first: number, last: number) => JSON.stringify([first, ...Array(1500).keys(), last]);
    for (const value of [numbers(-1, -2), numbers(-3, -4)]) await admin.kv.put('/diff/long', value);
    const tab = await open('history?key=/diff/long');
    await tab.sees('-4', tab.page.locator('ins'));
    expect(await tab.page.locator('del, ins').allTextContents()).toEqual(['  -1,', '  -3,', '  -2', '  -4']);
    for (const value of ['a b\n', 'a b \r\n']) await admin.kv.put('/diff/space', value);
    await tab.go('history?key=/diff/space');
    await tab.sees('Only white space differs');
    expect(await tab.page.locator('del, ins').allTextContents()).toEqual(['a·b', 'a·b·\\r']);
  });

  test('a question ends with its view, and one that runs cannot be cancelled', async () => {
    for (const key of ['/ask/a', '/ask/b']) await admin.kv.put(key, 'value');
    const tab = await open('keys?key=/ask/a');
    await tab.go('keys?key=/ask/b');
    await tab.click('Delete');
    await tab.page.goBack();
    await tab.dialog.waitFor({ state: 'detached' });

    const deletion = await tab.hold('kv/txn');
    await tab.click('Delete');
    await tab.answer('Delete');
    await deletion.arrived;
    for (const _ of [1, 2, 3]) await tab.page.keyboard.press('Escape');
    await tab.sees('Working…', tab.dialog);
    expect(await tab.dialog.getByRole('button', { name: 'Cancel' }).isDisabled()).toBe(true);
    deletion.release();
    await tab.sees('The key is deleted');
    expect([await text('/ask/a'), await text('/ask/b')]).toEqual([undefined, 'value']);
  });

  test('a new key keeps its name and TTL over a visit elsewhere, and what is typed during its save', async () => {
    const tab = await open('keys/new?prefix=/draft/');
    await tab.page.locator('[name=key]').fill('/draft/name');
    await tab.page.locator('[name=ttl]').fill('7200');
    await tab.type('first');
    await tab.go('live');
    await tab.go('keys/new?prefix=/draft/');
    const save = await tab.hold('kv/txn');
    await tab.click('Save');
    await save.arrived;
    await tab.type('second');
    save.release();
    await tab.sees('Saved, but not what you typed meanwhile');
    expect(await text('/draft/name')).toBe('first');
    await tab.sees('name', tab.page.locator('.path'));
    await tab.click('Save');
    await tab.sees('second', tab.page.locator('.code:not(.editable)'));
    const { lease } = (await admin.kv.get('/draft/name'))!;
    expect((await admin.lease.timeToLive(lease)).grantedSec).toBe(7200);
  });

  test('adding a quota, a limit or a permission replaces none, and a quota can be raised', async () => {
    await admin.auth.addUser('shop', 'shop-password');
    await admin.auth.addRole('shop');
    await admin.auth.grantRole('shop', 'shop');
    await admin.auth.grantPermission('shop', 'readwrite', prefix('/tenants/shop/'));
    await admin.limits.set('shop', { maxLeases: 1 });
    const tab = await open('access/quotas');
    await tab.click('Add a quota');
    await tab.confirm('Save', { prefix: '/tenants/*', bytes: '1' });
    await tab.click('Edit', tab.row('/tenants/'));
    await tab.confirm('Save', { bytes: '100' });
    for (const [button, fields] of [
      ['Add a quota', { prefix: '/tenants/', keys: '5' }],
      ['Limit a user', { user: 'shop', calls: '5' }],
    ] as const) {
      await tab.click(button);
      await tab.answer('Save', fields);
      await tab.sees('It has bounds already');
      await tab.confirm('Close');
    }
    expect(await admin.quotas.list('/tenants/')).toMatchObject([
      { maxKeys: 0, maxBytes: 1e8, maxTotalBytes: 2e8 },
    ]);
    expect(await admin.limits.get('shop')).toMatchObject({ maxLeases: 1, callsPerSec: 0 });

    await tab.go('access/roles');
    await tab.click('Add a permission');
    await tab.answer('Add', { access: 'read', keys: '/tenants/shop/*' });
    await tab.sees('Afterwards it has only "Read"');
    await tab.confirm('Cancel');
    expect((await admin.auth.getRole('shop')).permissions).toMatchObject([{ access: 'readwrite' }]);
  });
});

describe.skipIf(CHROMIUM === null)('the console says only what it knows', () => {
  test('Services does not call an instance passing while its checks cannot be written', async () => {
    const [address, port] = endpoint.split(':');
    const check = { type: 'tcp' } as const;
    await new ServiceRegistry(admin).register({ name: 'web', address: address!, port: Number(port), check });
    const tab = await open('coordination/services');
    await tab.sees('1 of 1 passing');
    const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 1n };
    await admin.call(services['etcdserverpb.Maintenance'].Alarm, alarm, 'write');
    await tab.sees('Not known', tab.row('TCP'));
    expect(await tab.page.getByText('1 of 1 passing').count()).toBe(0);
    await admin.maintenance.disarm();
  });

  // This comes before any compaction, after which a member expects more of them and does not warn.
  test('Cluster warns that history will fill the store, and Settings says which source wins', async () => {
    const tab = await open('cluster/settings');
    await tab.sees('Default', tab.row('quota-backend-bytes'));
    await tab.click('Edit', tab.row('quota-backend-bytes'));
    await tab.confirm('Save', { value: '8MiB' });
    await tab.sees('The cluster', tab.row('8MiB'));
    for (let round = 0; round < 50; round++) await admin.kv.put('/history', 'x'.repeat(100_000));
    await expect.poll(() => admin.maintenance.warnings(), WAIT).not.toEqual([]);
    await tab.go('cluster');
    await tab.sees('History will fill the store');
    await tab.sees('settings set auto-compaction-retention');
    await tab.go('cluster/settings');
    await tab.click('Edit', tab.row('quota-backend-bytes'));
    await tab.confirm('Save', { value: '' });
    await tab.sees('Default', tab.row('quota-backend-bytes'));
  });

  test('History shows no other version for a compacted one, and opens a deleted key on Restore', async () => {
    const { header } = await admin.kv.put('/past', 'first');
    await admin.kv.compact((await admin.kv.put('/past', 'second')).header.revision);
    await admin.kv.delete('/past');
    const tab = await open(`history?key=/past&rev=${header.revision}`);
    await tab.sees(`Revision ${header.revision} cannot be shown`);
    await tab.go('history?key=/past');
    await tab.click('Restore');
    await tab.confirm('Restore');
    expect(await text('/past')).toBe('second');
  });

  test('Live keeps a match among many changes, and says when it may have dropped one', async () => {
    const tab = await open('live?prefix=/flood/&filter=needle');
    await tab.sees('Watching');
    for (const value of ['needle', 'pin']) await admin.kv.put('/flood/rare', value);
    for (let round = 0; round < 17; round++) {
      const puts = Array.from({ length: 125 }, (_, at) => op.put(`/flood/${at}`, 'hay'));
      await admin.kv
        .txn()
        .do(...puts)
        .commit();
    }
    await tab.sees('Showing 1 of 2,127');
    await tab.keyIn(tab.page.getByLabel('Filter'), 'pin');
    await tab.sees('earlier ones were not kept');
    await tab.keyIn(tab.page.getByLabel('Filter'), 'flood/rare');
    await tab.sees(/Showing 1 of 2,127 · Only the last 2,000 changes were all searched/);
  });

  test('numbers keep their digits, names can be told apart and read, and Export takes what was found', async () => {
    const long = `/look/${'long-'.repeat(60)}name`;
    await admin.kv.put('/look/a', '{"version":1.10}');
    for (const key of ['/look/a ', long]) await admin.kv.put(key, 'x'.repeat(20_000));
    const tab = await open('keys?key=/look/a');
    await tab.sees('a\\x20', tab.page.locator('.tree'));
    await tab.click('YAML');
    await tab.sees('version: 1.10');
    await tab.go('keys?q=/look/a');
    await tab.click('Export');
    expect((await tab.download('Export')).toString().trim().split('\n')).toHaveLength(2);

    await tab.go('cluster/space');
    const cell = tab.page.getByRole('cell', { name: long });
    expect(await cell.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0);
    await tab.click('Open the folder /look/');
    await tab.sees('3 keys');
  });

  test('Coordination lists permits, shards, schedules and rate limiters, and takes none for a lock', async () => {
    const stop = new AbortController();
    const { signal } = stop;
    const hold = (scope: { signal: AbortSignal }) => scope.signal.aborted || once(scope.signal, 'abort');
    const running = Promise.allSettled([
      ...[1, 2, 3].map(() => admin.withPermit('exports', 2, () => hold({ signal }), { signal })),
      admin.shards('mailboxes', 8, hold, { signal }),
      admin.schedule('report', '0 3 1 1 *', () => {}, { timeZone: 'Europe/Berlin', signal }),
    ]);
    await admin.rateLimiter('api', { limit: 100, perMs: 3_600_000 }).take('tenant');
    const tab = await open('coordination/permits');
    await tab.sees('2 / 2 · 1 waiting');
    await expect
      .poll(() => tab.page.locator('td .badge').allTextContents(), WAIT)
      .toEqual(['Holds', 'Holds', 'Waits']);
    await tab.go('coordination/shards');
    await tab.sees('0–7', tab.row('Owns 8'));
    await tab.go('coordination/schedules');
    await tab.sees('1 ready', tab.row('Europe/Berlin'));
    await tab.go('coordination/limiters');
    await tab.sees('1', tab.row('api'));
    await tab.go('coordination/locks');
    await tab.sees('Nobody holds a lock');
    stop.abort();
    await running;
  });

  test('Coordination finds the recipes of a namespace, and keeps it from tab to tab', async () => {
    const shop = admin.namespace('shop/');
    const queue = new Queue(shop, 'orders');
    await queue.push('job');
    await queue.bury((await queue.take())!.receipt, { reason: 'out of stock' });
    await new ServiceRegistry(shop).register({ name: 'till', address: '192.0.2.1', port: 80, ttlSec: 600 });
    const tab = await open('coordination/permits');
    const whileHeld = async () => {
      await tab.keyIn(tab.page.getByLabel('Namespace'), 'shop/');
      await tab.click('Show');
      await tab.sees('1 / 3');
      await tab.sees('Holds');
      await tab.click('Locks and elections');
      await tab.sees('shop/stock');
      expect(await tab.page.getByText('invoices').count()).toBe(0);
    };
    await shop.withPermit('invoices', 3, () => shop.withLock('stock', whileHeld));
    await tab.click('Services');
    await tab.sees('192.0.2.1:80');
    await tab.click('Queues');
    await tab.click('Retry', tab.row('out of stock'));
    await tab.confirm('Retry');
    expect(await queue.stats()).toMatchObject({ ready: 1, dead: 0 });
  });

  test('an error is in the language of the page', async () => {
    const tab = await open('access/roles', undefined, 'zh-CN');
    await tab.click('添加角色');
    await tab.answer('添加', { name: 'shop' });
    await tab.sees('同名角色已存在');
  });
});

describe.skipIf(CHROMIUM === null)('logins', () => {
  /** This ends every token of the user. */
  const setPassword = (user: string, password: string) => admin.auth.changePassword(user, password);

  test('turning authentication on locks nobody out, even if root had no password, and a second try loses nothing', async () => {
    await admin.auth.addUser('root', null);
    await admin.auth.addRole('backups');
    await admin.auth.grantRole('root', 'backups');
    const tab = await open('access');
    await tab.click('Turn it on');
    await tab.answer('Turn it on', { password: 'root-password', again: 'root-pasword' });
    await tab.sees('The two passwords differ');
    expect((await admin.auth.status()).enabled).toBe(false);
    await tab.page.route('**/auth/user/add', (route) => route.abort());
    await tab.answer('Turn it on', { again: 'root-password' });
    await tab.sees('The cluster cannot be reached', tab.dialog);
    await tab.page.unrouteAll();
    await tab.answer('Turn it on');
    await tab.sees('Turn authentication off');
    expect((await admin.auth.status()).enabled).toBe(true);
    expect((await admin.auth.getUser('root')).roles).toEqual(['backups', 'root']);
  });

  test('a password that a user cannot have is not called saved', async () => {
    await admin.auth.addUser('robot', null);
    await admin.auth.addUser('eve', 'old');
    const tab = await open('access/users', 'root');
    await tab.click('Password', tab.row('robot'));
    await tab.answer('Change', { password: 'new', again: 'new' });
    await tab.sees('robot was added without a password');
    await tab.click('Close', tab.dialog);
    await tab.click('Password', tab.row(/^eve/));
    await tab.confirm('Change', { password: 'new', again: 'new' });
    await tab.sees('Saved.');
    await tab.sees('root', tab.page.locator('.who'));
  });

  test('a lock is found behind 300 leases, with its holder, and can be revoked there', async () => {
    await Promise.all(Array.from({ length: 300 }, () => admin.lease.grant(3600)));
    const { id } = await admin.lease.grant(7200);
    await admin.kv.put(`/locks/report/${id.toString(16)}`, '', { lease: id });
    const tab = await open('coordination/locks', 'root');
    await tab.sees('root', tab.row('Holds'));
    await tab.click('Revoke');
    await tab.confirm('Revoke');
    expect(await admin.kv.count(prefix('/locks/'))).toBe(0);
  });

  test('a user sees a quota on a wider prefix without its usage, and is told of its own limit', async () => {
    await admin.quotas.set('/elsewhere/', { maxKeys: 1 });
    const tab = await open('access/quotas', 'shop');
    await tab.sees('At most 100 MB', tab.row('/tenants/'));
    expect(await tab.row('/elsewhere/').count()).toBe(0);
    await using shop = connect({
      endpoints: endpoint,
      auth: { username: 'shop', password: 'shop-password' },
    });
    await shop.lease.grant(7200);
    await tab.go('keys/new?prefix=/tenants/shop/key');
    await tab.page.locator('[name=ttl]').fill('60');
    await tab.click('Save');
    await tab.sees('You have reached a limit of your user. ("shop" may have 1 leases)');
  });

  test('a login that ends under a question costs nothing typed, and its password is tried once', async () => {
    await admin.auth.addUser('ann', 'ann-password');
    await admin.auth.grantRole('ann', 'root');
    const tab = await open('access/roles', 'ann');
    let logins = 0;
    tab.page.on('request', (request) => void (request.url().endsWith('/authenticate') && logins++));
    await tab.click('Add a role');
    await tab.dialog.getByRole('textbox').fill('typed');
    await setPassword('ann', 'new');
    await tab.page.locator('[name=user]:focus').waitFor();
    // A later heartbeat would try it again.
    await tab.page.waitForResponse('**/auth/status');
    expect(logins).toBe(1);
    await tab.logIn('ann', 'new');
    await tab.confirm('Add');
    expect(await admin.auth.listRoles()).toContain('typed');
  });

  test('nothing of one user is left for the next, and Log out ends the token', async () => {
    await setPassword('ann', 'ann-password');
    await admin.kv.put('/secret', 'hidden value');
    const tab = await open('keys?key=/secret', 'ann');
    await tab.click('Edit');
    await tab.type('hidden edit');
    await setPassword('ann', 'new');
    await tab.sees('This cluster asks who you are');
    // An outage does not bring the last user's page back either.
    await tab.page.route('**/site.json', (route) => route.abort());
    await tab.sees('The page keeps trying');
    expect(await tab.page.locator('.page').isHidden()).toBe(true);
    await tab.page.unrouteAll();
    await tab.logIn('shop', 'shop-password');
    await tab.sees('shop', tab.page.locator('.who'));
    expect(tab.page.url()).not.toContain('secret');
    await tab.go('keys?key=/secret');
    await tab.sees('You do not have the permission');
    expect(await tab.page.getByText('hidden').count()).toBe(0);

    const { token } = JSON.parse(await tab.page.evaluate<string>('sessionStorage.login'));
    await using thief = connectAsPage({ endpoints: endpoint, auth: { token }, callTimeoutMs: WAIT.timeout });
    expect(await thief.kv.get('/tenants/shop/key')).toBeNull();
    await tab.click('Log out');
    await tab.sees('This cluster asks who you are');
    await expect(thief.kv.get('/tenants/shop/key')).rejects.toMatchObject({ code: 'INVALID_AUTH_TOKEN' });
  });
});
