/**
 * The console in a real browser, against a cluster of three with authentication, and against etcd. Each test
 * fails on any error of the page, and on anything that its Content-Security-Policy had to stop.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type Client, connect, prefix } from '@quorate/client';
import { Queue } from '@quorate/client/recipes';
import { Cluster, findEtcd, startEtcd, startQuorate } from '@quorate/testing';
import axe from 'axe-core';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startProxy } from '../src/proxy.ts';
import { CHROMIUM, launchBrowser, VIEWS } from './browser.ts';
import { addSample } from './sample.ts';

const MARKUP = `<img src=x onerror="alert(1)"><b>&amp;'#?%41`;
const WAIT = { timeout: 120_000 };
const DESK = { width: 1280, height: 800 };

if (CHROMIUM === null) console.warn('chromium is not installed: the console is not tested in a browser');

describe.skipIf(CHROMIUM === null)('the console', () => {
  let browser: Browser;
  let cluster: Cluster;
  let admin: Client;
  /** Logged in as root. */
  let root: Tab;
  const problems: string[] = [];

  class Tab {
    readonly page: Page;
    readonly url: string;

    constructor(page: Page, url: string) {
      this.page = page;
      this.url = url;
    }

    static async open(url: string, user?: string, locale = 'en-US'): Promise<Tab> {
      const page = await browser.newPage({ viewport: DESK, locale });
      page.setDefaultTimeout(WAIT.timeout);
      page.on('pageerror', (error) => problems.push(error.message));
      page.on('dialog', (dialog) => void dialog.accept(String(problems.push(`a dialog: ${dialog.type()}`))));
      page.on(
        'console',
        (line) => /Content Security|Trusted/i.test(line.text()) && problems.push(line.text()),
      );
      page.on('request', (request) => {
        if (!/^(blob:)?http:\/\/127\.0\.0\.1:/.test(request.url())) problems.push(request.url());
      });
      await page.goto(url);
      const tab = new Tab(page, url);
      if (user !== undefined) await tab.logIn(user, `${user}-password`);
      return tab;
    }

    async logIn(user: string, password: string): Promise<void> {
      await this.page.locator('[name=user]').fill(user);
      await this.page.locator('[name=password]').fill(password);
      await this.page.keyboard.press('Enter');
    }

    /** It returns when the page has drawn the new view, so that nothing of the old one is taken for it. */
    async go(address: string): Promise<void> {
      await this.page.evaluate(async (hash) => {
        location.hash = hash;
        for (let turn = 0; turn < 2; turn++) await new Promise(requestAnimationFrame);
      }, `#/${address}`);
    }

    sees(text: string | RegExp, within: Page | Locator = this.page): Promise<void> {
      return within.getByText(text).filter({ visible: true }).first().waitFor();
    }

    click(name: string, within: Page | Locator = this.page): Promise<void> {
      const named = { name, exact: true };
      return within.getByRole('button', named).or(within.getByRole('link', named)).first().click();
    }

    get dialog(): Locator {
      return this.page.getByRole('dialog');
    }

    /** Answers the open question, and waits until its change is made. */
    async confirm(name: string, fields: Record<string, string> = {}): Promise<void> {
      for (const [field, text] of Object.entries(fields))
        await this.dialog.locator(`[name=${field}]`).fill(text);
      await this.click(name, this.dialog);
      await this.dialog.waitFor({ state: 'detached' });
    }

    type(value: string): Promise<void> {
      return this.page.locator('.editable .cm-content').fill(value);
    }

    async download(name: string): Promise<Buffer> {
      const [file] = await Promise.all([this.page.waitForEvent('download'), this.confirm(name)]);
      return readFileSync(await file.path());
    }

    async violations(rules?: string[]): Promise<string[]> {
      if (!(await this.page.evaluate('"axe" in window'))) await this.page.evaluate(axe.source);
      const options = { resultTypes: ['violations'], preload: false, ...(rules && { runOnly: rules }) };
      const { violations } = await this.page.evaluate<axe.AxeResults>(`axe.run(${JSON.stringify(options)})`);
      return violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html.slice(0, 120)}`));
    }
  }

  async function openFor(url: string, user?: string, locale?: string): Promise<Tab> {
    const tab = await Tab.open(url, user, locale);
    onTestFinished(() => tab.page.close());
    return tab;
  }

  beforeAll(async () => {
    browser = await launchBrowser();
    // The long timeout keeps a busy machine from causing elections.
    cluster = await Cluster.start({
      kind: 'quorate',
      size: 3,
      electionMs: 5000,
      flags: ['--bcrypt-cost=4', '--auth-token-ttl=3600'],
      readyTimeoutMs: 240_000,
    });
    const endpoints = cluster.members.map(({ endpoint }) => endpoint);
    admin = connect({
      endpoints,
      auth: { username: 'root', password: 'root-password' },
      callTimeoutMs: WAIT.timeout,
    });
    await addSample(admin);
    await admin.auth.enable();
    root = await Tab.open(`http://${endpoints[0]}/console/`, 'root');
  }, 600_000);
  afterEach(() => expect(problems.splice(0)).toEqual([]));
  afterAll(async () => {
    admin?.close();
    await browser?.close();
    await cluster?.stop();
  });

  test('every view shows its data, passes axe in both themes, and fits a phone', async () => {
    const { page } = root;
    const setTheme = (theme: string) => page.evaluate(`document.documentElement.dataset.theme = '${theme}'`);
    for (const [name, address, text] of VIEWS) {
      await root.go(address);
      await root.sees(text);
      expect.soft(await root.violations(), name).toEqual([]);
      await setTheme('dark');
      await page.setViewportSize({ width: 390, height: 800 });
      expect.soft(await root.violations(['color-contrast']), `${name}, dark`).toEqual([]);
      expect.soft(await page.evaluate('document.documentElement.scrollWidth'), name).toBe(390);
      await setTheme('light');
      await page.setViewportSize(DESK);
    }
  });

  /** The same walk serves for a member and for etcd. */
  async function walkKeys(tab: Tab, client: Client): Promise<void> {
    const { page } = tab;
    const key = `/walk/${MARKUP}`;
    const stored = async () => (await client.kv.get(key))?.text;

    await tab.go('keys/new');
    await page.locator('[name=key]').fill(key);
    await tab.type(`first ${MARKUP}`);
    await tab.click('Save');
    await tab.sees(MARKUP, page.locator('.tree'));
    await tab.sees(`first ${MARKUP}`, page.locator('.code:not(.editable)'));
    expect(await stored()).toBe(`first ${MARKUP}`);
    expect(await page.locator('main img, main b').count()).toBe(0);

    // The address can be shared, and the open key follows the store.
    await page.reload();
    await tab.sees(`first ${MARKUP}`);
    await client.kv.put(key, 'second\r\nline');
    await tab.sees('second');

    await tab.click('Edit');
    await page.locator('.editable .cm-content').press('Control+End');
    await page.keyboard.insertText(' of mine');
    await client.kv.put(key, 'theirs');
    await tab.click('Save');
    await tab.sees('theirs', tab.dialog.locator('del'));
    await tab.sees('line of mine', tab.dialog.locator('ins'));
    expect(await stored()).toBe('theirs');
    expect(await tab.violations()).toEqual([]);
    await tab.confirm('Replace it with mine');
    expect(await stored()).toBe('second\r\nline of mine');

    await tab.sees('line of mine', page.locator('.code:not(.editable)'));
    await tab.click('TTL');
    await tab.confirm('Set', { ttl: '7200' });
    await page.locator('.facts .gauge').waitFor();
    expect((await client.lease.timeToLive((await client.kv.get(key))!.lease)).grantedSec).toBe(7200);

    await tab.click('Delete');
    await tab.confirm('Delete');
    await tab.sees('This key does not exist');
    await tab.click('History', page.locator('main'));
    await page.getByRole('link', { name: /Created/ }).click();
    await tab.click('Restore');
    await tab.confirm('Restore');
    expect(await stored()).toBe(`first ${MARKUP}`);

    await client.kv.put(Buffer.from('/walk/\xff\x00', 'latin1'), Buffer.of(0, 255));
    await tab.go('keys?prefix=/walk/');
    await tab.sees('\\xff\\x00', page.getByRole('table'));
    await tab.click('Export');
    const exported = await tab.download('Export');
    const before = (await client.kv.range(prefix('/walk/'))).kvs.map(({ key, value }) => [key, value]);
    await tab.click('Delete');
    await tab.confirm('Delete all');
    await tab.click('Import');
    const choose = async (buffer: Buffer) => {
      await page.locator('[type=file]').setInputFiles({ name: 'keys.jsonl', mimeType: 'text/plain', buffer });
      await tab.click('Preview');
    };
    await choose(Buffer.concat([exported, Buffer.from('{"key":1}')]));
    await tab.sees('Line 3:');
    await choose(Buffer.from(`\ufeff${exported.toString().replaceAll('\n', '\r\n')}`));
    await tab.sees('2 added, 0 changed, 0 unchanged.');
    expect(await client.kv.count(prefix('/walk/'))).toBe(0);
    await tab.confirm('Import');
    expect((await client.kv.range(prefix('/walk/'))).kvs.map(({ key, value }) => [key, value])).toEqual(
      before,
    );

    await tab.click('Text', page.locator('search'));
    await page.getByRole('searchbox').fill('FIRST <img');
    await tab.sees('first <img', page.locator('mark'));
    expect(await page.locator('.results li').count()).toBe(1);
  }

  test('keys are created, edited, restored, exported, imported and found', () => walkKeys(root, admin));

  test.skipIf(findEtcd() === null)(
    'so are those of etcd, through the proxy, from an empty store',
    async () => {
      const etcd = await startEtcd({ flags: ['--enable-grpc-gateway=false'] });
      const client = connect({ endpoints: etcd.endpoint, callTimeoutMs: WAIT.timeout });
      const proxy = await startProxy({ connect: { endpoints: etcd.endpoint } });
      onTestFinished(async () => {
        client.close();
        await proxy.close();
        await etcd.stop();
      });
      const tab = await openFor(proxy.url);
      await tab.sees('The store is empty');
      await walkKeys(tab, client);
      await tab.go('cluster');
      await tab.sees('Leader', tab.page.getByRole('table'));
      await tab.go('cluster/top');
      await tab.sees('This server cannot tell that');
    },
  );

  test('the tree has exact counts, opens by keyboard, and shows the past', async () => {
    const { page } = root;
    const { header } = await admin.kv.put('/flags/past', 'old');
    await admin.kv.delete('/flags/past');
    await root.go('keys?prefix=/users/');
    const tree = page.locator('.tree');
    await root.sees('250', tree.getByTitle('/users/', { exact: true }));
    await root.click('Show more', tree);
    await root.sees('1199', tree);
    await tree.getByTitle('/users/', { exact: true }).press('ArrowLeft');
    await tree.getByTitle('/users/1000').waitFor({ state: 'detached' });
    await root.go(`keys?key=/flags/past&rev=${header.revision}`);
    await root.sees('old', page.locator('.code'));
    expect(await page.getByRole('button', { name: 'Edit' }).count()).toBe(0);
    await root.go('history?key=/flags/past');
    await root.sees('root', page.getByRole('link', { name: /Deleted/ }));
    await root.go('keys?key=/config/checkout/staging');
    await root.sees('db-2');
    await root.click('YAML');
    await root.sees('maxConnections: 5');
    await root.go('keys?key=/registry/pods/shop/web-0');
    await root.sees('Podshop/web-0', page.locator('.toolbar'));
  });

  test('Live can be paused and filtered, and loses nothing meanwhile', async () => {
    await root.go('live?prefix=/live/');
    await root.sees('Watching');
    await admin.kv.put('/live/one', MARKUP);
    await root.sees(MARKUP);
    await root.click('Pause');
    await root.sees('Paused');
    await admin.kv.put('/live/two', '2');
    await root.sees('Paused, 1 new');
    expect(await root.page.locator('.feed summary').count()).toBe(1);
    await root.click('Resume');
    await root.sees('Showing 2 of 2');
    await root.page.getByLabel('Filter').fill('two');
    await root.sees('Showing 1 of 2');
  });

  test('a dead letter goes back, a lease is revoked, and a role, a user and a quota are added', async () => {
    const row = (text: string) => root.page.getByRole('row').filter({ hasText: text });
    await root.go('coordination/queues');
    await root.click('Retry');
    await root.confirm('Retry');
    expect(await new Queue(admin, 'emails').stats()).toMatchObject({ dead: 0, ready: 3 });
    await root.go('coordination/leases');
    await root.click('Revoke', row('/sessions/a41f'));
    await root.confirm('Revoke');
    expect(await admin.kv.get('/sessions/a41f')).toBeNull();

    await root.go('access/roles');
    await root.click('Add a role');
    await root.confirm('Add', { name: MARKUP });
    await root.click('Add a permission', row(MARKUP));
    await root.confirm('Add', { keys: '/new/*' });
    await root.go('access/users');
    await root.click('Add a user');
    await root.confirm('Add', { name: 'newcomer', password: 'secret' });
    await root.click('Grant a role', row('newcomer'));
    await root.dialog.getByRole('combobox').selectOption(MARKUP);
    await root.confirm('Grant');
    expect((await admin.auth.getUser('newcomer')).roles).toEqual([MARKUP]);
    expect((await admin.auth.getRole(MARKUP)).permissions).toMatchObject([{ access: 'read' }]);
    await root.go('access/quotas');
    await root.click('Add a quota');
    await root.confirm('Save', { prefix: '/new/', bytes: '1.5' });
    expect(await admin.quotas.list('/new/')).toMatchObject([{ maxBytes: 1_500_000, maxKeys: 0 }]);
  });

  test('a user sees only its keys, and is offered only what it may do, here in Chinese', async () => {
    const tab = await openFor(`${root.url}#/keys?key=/flags/dark-mode`, undefined, 'zh-CN');
    const buttons = (name: string) => tab.page.getByRole('button', { name }).count();
    await tab.logIn('checkout', 'wrong');
    await tab.sees('用户名或密码错误');
    expect(await tab.violations()).toEqual([]);
    await tab.logIn('checkout', 'checkout-password');
    await tab.sees('true', tab.page.locator('.code'));
    expect(await buttons('编辑')).toBe(0);
    await tab.sees('2', tab.page.getByTitle('/config/', { exact: true }));
    expect(await tab.page.getByTitle('/users/').count()).toBe(0);
    await tab.go('keys?key=/config/checkout/staging');
    await tab.sees('编辑');
    await tab.go('cluster');
    await tab.sees('跟随者');
    expect([await buttons('快照'), await buttons('移除')]).toEqual([0, 0]);
    await Promise.all([tab.page.waitForEvent('load'), tab.click('退出登录')]);
    await tab.sees('此集群需要验证身份');
  });

  test('a read-only console offers no change, and the member refuses one from its page', async () => {
    const server = await startQuorate({ flags: ['--console=read-only'], readyTimeoutMs: WAIT.timeout });
    onTestFinished(() => server.stop());
    const tab = await openFor(`http://${server.endpoint}/`);
    await tab.sees('The store is empty');
    expect(await tab.page.getByText(/New key|Create the first/).count()).toBe(0);
    const put = `fetch('../v3/kv/put', { method: 'POST', body: '{"key":"aw=="}' }).then(({ status }) => status)`;
    expect(await tab.page.evaluate(put)).toBe(403);
  });

  test('the cluster gives a snapshot, changes its leader, and adds and removes a member', async () => {
    const row = (text: string) => root.page.getByRole('row').filter({ hasText: text });
    await root.go('cluster');
    await root.click('Snapshot');
    const snapshot = await root.download('Download');
    expect(snapshot.subarray(-32)).toEqual(hash('sha256', snapshot.subarray(0, -32), 'buffer'));
    const { leader } = await admin.maintenance.status();
    const next = (await admin.cluster.memberList()).members.find(({ id }) => id !== leader)!.name;
    await root.click('Make leader', row(next));
    await root.confirm('Make leader');
    await root.sees(/^Leader$/, row(next));

    await root.click('Add a member');
    await root.dialog.locator('[name=name]').fill('m4');
    await root.dialog.locator('[name=url]').fill((await cluster.prepare('m4')).peerUrl);
    // A cluster refuses this until its members have been connected for some seconds.
    await expect
      .poll(
        async () => {
          if (await root.page.getByText('Now start').isVisible()) return true;
          await root.dialog
            .getByRole('button', { name: 'Add', disabled: false })
            .click({ timeout: 1000 })
            .catch(() => {});
          return false;
        },
        { ...WAIT, interval: 500 },
      )
      .toBe(true);
    await root.sees('ETCD_NAME="m4"');
    await root.confirm('Done');
    await root.click('Remove', row('Not started'));
    const { id } = (await admin.cluster.memberList()).members.find(({ name }) => name === '')!;
    await root.dialog.getByRole('textbox').fill(id.toString(16));
    await root.confirm('Remove');
    expect((await admin.cluster.memberList()).members).toHaveLength(3);
  });

  test('the page outlives the member that served it, tells of an outage, and recovers by itself', async () => {
    const [first, second, third] = cluster.members;
    await root.page.close();
    const tab = await openFor(`${root.url}#/live?prefix=/config/`, 'root');
    await tab.sees('Watching');
    const put = (value: string) =>
      expect.poll(() => admin.kv.put('/config/log-level', value), WAIT).toBeDefined();

    await first!.end('SIGKILL');
    await put('after the kill');
    // Live goes on from the revision that it had reached, so it has the changes from before its move.
    await tab.sees('after the kill');
    await tab.go('cluster');
    await tab.sees('No answer', tab.page.getByRole('row').filter({ hasText: 'm1' }));
    await tab.go('keys?key=/config/log-level');
    await tab.sees('after the kill');

    await Promise.all([second!.end('SIGKILL'), third!.end('SIGKILL')]);
    await tab.sees('The page keeps trying');
    for (const member of [first!, second!]) cluster.restart(member);
    await put('after the outage');
    await tab.sees('after the outage');
    await tab.page.getByText('The page keeps trying').waitFor({ state: 'detached' });
  });
});
