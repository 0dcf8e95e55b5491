/**
 * Makes the README's picture, `docs/console.png`. With a folder as its argument, it saves every view there
 * instead: in the light theme, in the dark one, and at a phone's width. Further arguments name the views.
 */
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { Cluster } from '@quorate/testing';
import { launchBrowser, VIEWS } from './browser.ts';
import { addSample } from './sample.ts';

const [folder, ...names] = process.argv.slice(2);
const DESK = { width: 1280, height: 760 };
const LOOKS = {
  light: { viewport: DESK, colorScheme: 'light', deviceScaleFactor: folder ? 1 : 1.5 },
  dark: { viewport: DESK, colorScheme: 'dark' },
  phone: { viewport: { width: 390, height: 800 }, colorScheme: 'light' },
} as const;

await using stack = new AsyncDisposableStack();
const cluster = stack.adopt(await Cluster.start({ kind: 'quorate', size: 3, electionMs: 3000 }), (each) =>
  each.stop(),
);
const { endpoint } = cluster.members[0]!;
const admin = stack.use(
  connect({ endpoints: endpoint, auth: { username: 'root', password: 'root-password' } }),
);
await addSample(admin);
await admin.auth.enable();
await admin.kv.put(
  '/config/checkout/production',
  (await admin.kv.get('/config/checkout/production'))!.text.replace('64', '80'),
);
const page = await stack.use(await launchBrowser()).newPage(LOOKS.light);
page.on('pageerror', (error) => console.error(error));
page.setDefaultTimeout(60_000);
await page.goto(`http://${endpoint}/console/`);
await page.getByLabel('User').fill('root');
await page.getByLabel('Password').fill('root-password');
await page.getByRole('button', { name: 'Log in' }).click();

const views = folder
  ? VIEWS.filter(([name]) => names.length === 0 || names.includes(name))
  : VIEWS.slice(0, 1);
for (const [name, address, text] of views) {
  await page.goto(`http://${endpoint}/console/#/${address}`);
  await page.getByText(text).first().waitFor();
  // Live, Top and the charts need something to happen.
  for (let round = 0; round < (name === 'cluster' || name === 'top' ? 30 : 4); round++) {
    if (folder) await admin.kv.put(`/flags/rollout-${round % 3}`, `{"percent":${round}}`);
    await page.waitForTimeout(200);
  }
  for (const [look, { viewport, colorScheme }] of Object.entries(folder ? LOOKS : { light: LOOKS.light })) {
    await page.setViewportSize(viewport);
    const toggle = page.getByRole('button', { name: `${colorScheme} theme` });
    if (await toggle.isVisible()) await toggle.dispatchEvent('click');
    const path = folder
      ? join(folder, `${name}-${look}.png`)
      : join(import.meta.dirname, '../../../docs/console.png');
    await page.screenshot({ path, fullPage: folder !== undefined, caret: 'initial' });
  }
  await page.setViewportSize(DESK);
}
