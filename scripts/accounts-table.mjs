/** Writes the table of the memory accounts into `docs/limits.md`. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

const ACCOUNTS = new URL('../packages/server/src/config/accounts.ts', import.meta.url);
const PAGE = new URL('../docs/limits.md', import.meta.url);
const SIZES = { memoryBytes: 512e6, maxRequestBytes: 1.5 * 1024 * 1024 };

/** It runs in a process of its own, which finds the sources of our packages without a build. */
const PRINT_ROWS = `
  const { ACCOUNTS, accountBytes } = await import('${ACCOUNTS}');
  for (const [name, { maxMiB, holds, whenFull }] of Object.entries(ACCOUNTS)) {
    const megabytes = Math.round(accountBytes(name, ${JSON.stringify(SIZES)}) / 1e6);
    console.log(['', name, holds, maxMiB.toLocaleString('en-US') + ' MiB', megabytes + ' MB', whenFull, ''].join(' | ').trim());
  }`;

export function withAccountsTable(page) {
  const flags = ['--conditions=@quorate/source', '--input-type=module'];
  const rows = execFileSync(process.execPath, [...flags, '-e', PRINT_ROWS], { encoding: 'utf8' });
  const head = '| account | holds | at most | with 512MB | when it is full |\n|---|---|---:|---:|---|';
  return page.replace(/(?<=<!-- accounts -->).*(?=<!-- \/accounts -->)/s, () => `\n\n${head}\n${rows}\n`);
}

if (import.meta.main) writeFileSync(PAGE, withAccountsTable(readFileSync(PAGE, 'utf8')));
