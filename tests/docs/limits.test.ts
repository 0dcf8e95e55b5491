/** `docs/limits.md` and `grpc-server/LIMITS.md` match the limits in the code. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defaultKeepalive, defaultLimits, type Rate } from '@quorate/grpc-server';
import { describe, expect, it } from 'vitest';
import { withAccountsTable } from '../../scripts/accounts-table.mjs';

const top = new URL('../..', import.meta.url).pathname;

const page = readFileSync(join(top, 'docs/limits.md'), 'utf8');

/** The rows that begin with a name in camel case: their first two cells, without quotes. */
const rows = readFileSync(join(top, 'packages/grpc-server/LIMITS.md'), 'utf8')
  .split('\n')
  .filter((line) => /^\| `\w+` \|/.test(line))
  .map((line) => line.split('|').map((cell) => cell.trim().replaceAll('`', '')))
  .map(([, name, value]) => [name!, value!] as const);

const grouped = (count: number): string => count.toLocaleString('en-US');

function written(name: string, value: number | boolean | Rate): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value === 'object') {
    const perSentFrame = value.perSentFrame === undefined ? '' : `, ${value.perSentFrame} a frame sent`;
    return `${grouped(value.burst)} at once, ${grouped(value.perSecond)} a second${perSentFrame}`;
  }
  if (value === Number.POSITIVE_INFINITY) return 'none';
  if (name.endsWith('Ms')) return `${grouped(value / 1_000)} s`;
  if (!name.endsWith('Bytes')) return grouped(value);
  return value >= 1024 * 1024 ? `${value / 1024 / 1024} MiB` : `${value / 1024} KiB`;
}

describe('the limits of the transport', () => {
  it.each([
    ['Limits', defaultLimits],
    ['Keepalive', defaultKeepalive],
  ] as const)('has every one of %s, with its default', (_, defaults) => {
    const expected = Object.entries(defaults).map(([name, value]) => [name, written(name, value)]);
    const names = new Set(Object.keys(defaults));
    expect(rows.filter(([name]) => names.has(name))).toEqual(expected);
  });

  it('names no other', () => {
    const known = new Set([...Object.keys(defaultLimits), ...Object.keys(defaultKeepalive)]);
    expect(rows.filter(([name]) => !known.has(name))).toEqual([]);
  });
});

describe('docs/limits.md', () => {
  it('has the table of accounts that `node scripts/accounts-table.mjs` writes', () => {
    expect(page).toBe(withAccountsTable(page));
  });

  it('gives each linked figure the value of the constant that the link names', () => {
    const links = [...page.matchAll(/\[([^\]]+)\]\((\S+\.ts) "(\w+)"\)/g)];
    expect(links.length).toBeGreaterThan(0);
    for (const [name, value, file, constant] of links) {
      const text = readFileSync(join(top, 'docs', file!), 'utf8');
      const set =
        new RegExp(`^(?:export )?const ${constant} = ([\\d_ *]+);`, 'm').exec(text)?.[1] ?? 'nothing';
      const amount = set
        .split('*')
        .reduce((product, factor) => product * Number(factor.replaceAll('_', '')), 1);
      expect([name, written(constant!.replace(/_MS$/, 'Ms').replace(/_BYTES$/, 'Bytes'), amount)]).toEqual([
        name,
        value,
      ]);
    }
  });
});
