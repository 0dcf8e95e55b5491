/** The Keys page in Debian's Firefox. Puppeteer drives it, because Playwright needs a Firefox of its own. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { findProgram, startQuorate } from '@quorate/testing';
import { launch } from 'puppeteer-core';
import { expect, onTestFinished, test } from 'vitest';
import { DESK, WAIT } from './tab.ts';

const FIREFOX = findProgram('firefox-esr');

test.skipIf(FIREFOX === null)('keys are created, followed, edited, imported, found and deleted', async () => {
  const server = await startQuorate({ readyTimeoutMs: WAIT.timeout });
  onTestFinished(() => server.stop());
  await using client = connect({ endpoints: server.endpoint, callTimeoutMs: WAIT.timeout });
  await using browser = await launch({
    browser: 'firefox',
    executablePath: FIREFOX!,
    defaultViewport: DESK,
    ...WAIT,
  });
  using folder = mkdtempDisposableSync(join(tmpdir(), 'console-firefox-'));
  const page = await browser.newPage();
  const problems: unknown[] = [];
  page.setDefaultTimeout(WAIT.timeout);
  page.on('pageerror', (error) => problems.push(error));
  const sees = (text: string, within = 'main') => page.waitForSelector(`${within} ::-p-text(${text})`);
  const click = (name: string, within = 'main') =>
    page.locator(`::-p-xpath(//${within}//button[normalize-space()="${name}"])`).click();
  const type = async (text: string) => {
    await page.locator('.editable >>> .cm-line').click();
    await page.keyboard.press('End');
    await page.keyboard.type(text);
  };
  const stored = async () => (await client.kv.get('/fox/key'))?.text;

  await page.goto(`http://${server.endpoint}/console/#/keys/new?prefix=/fox/key`);
  await type('first');
  await click('Save');
  await sees('fox/', '.tree');
  expect(await stored()).toBe('first');
  await client.kv.put('/fox/key', 'second');
  await sees('second');

  await click('Edit');
  await type(' of mine');
  await client.kv.put('/fox/key', 'theirs');
  await click('Save');
  await sees('theirs', 'dialog');
  await click('Replace it with mine', 'dialog');
  await page.waitForSelector('dialog', { hidden: true });
  expect(await stored()).toBe('second of mine');

  const file = join(folder.path, 'keys.jsonl');
  writeFileSync(file, '{"key":"/fox/imported","value":"needle"}\n');
  await click('Import');
  await (await page.waitForSelector('input[type=file]'))!.uploadFile(file);
  await click('Preview', 'dialog');
  await sees('1 added', 'dialog');
  await click('Import', 'dialog');
  await page.waitForSelector('dialog', { hidden: true });
  await click('Text', 'search');
  await page.type('search input', 'NEEDLE');
  await sees('/fox/imported', '.results');

  await click('Delete');
  await sees('Delete this key', 'dialog');
  await page.keyboard.press('Escape');
  await page.waitForSelector('dialog', { hidden: true });
  await click('Delete');
  await click('Delete', 'dialog');
  await sees('This key does not exist');
  expect([await stored(), problems]).toEqual([undefined, []]);
});
