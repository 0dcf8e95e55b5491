/** `scripts/comment-width.mjs`, run on a scratch repository. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const script = fileURLToPath(new URL('../../scripts/comment-width.mjs', import.meta.url));
/** Ten columns per word, counting the space. */
const words = (count: number): string => Array(count).fill('wordwords').join(' ');

function run(lines: readonly string[], ...flags: string[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'comment-width-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync('git', ['init', '-q'], { cwd });
  writeFileSync(join(cwd, 'a.ts'), lines.join('\n'));
  const { status, stderr } = spawnSync(process.execPath, [script, ...flags], { cwd, encoding: 'utf8' });
  const reported = [...stderr.matchAll(/^a\.ts:(\d+):/gm)].map(([, line]) => Number(line));
  return { status, reported, lines: readFileSync(join(cwd, 'a.ts'), 'utf8').split('\n') };
}

test('reports comments over 110 columns, but not strings or lone URLs, and changes nothing', () => {
  const lines = [
    `// ${words(10)} 1234567`,
    `// ${words(10)} 12345678`,
    `// https://example.com/${'a'.repeat(110)}`,
    'const text = `',
    `// ${words(12)}`,
    '`;',
  ];
  expect(run(lines)).toEqual({ status: 1, reported: [2], lines });
});

test('--fix re-wraps long paragraphs and keeps lists, tags, code spans and deliberate line breaks', () => {
  const lines = [
    '/**',
    ' * Left',
    ' * alone.',
    ` * ${words(12)}`,
    ' * end.',
    ' *',
    ` * - ${words(12)}`,
    ' * - short',
    ' */',
    `/** Summary. @returns ${words(11)} */`,
    `  // ${words(10)} \`a b c d\``,
  ];
  expect(run(lines, '--fix')).toEqual({
    status: 0,
    reported: [],
    lines: [
      '/**',
      ' * Left',
      ' * alone.',
      ` * ${words(10)}`,
      ` * ${words(2)} end.`,
      ' *',
      ` * - ${words(10)}`,
      ` *   ${words(2)}`,
      ' * - short',
      ' */',
      '/**',
      ' * Summary.',
      ` * @returns ${words(9)}`,
      ` *   ${words(2)}`,
      ' */',
      `  // ${words(10)}`,
      '  // `a b c d`',
    ],
  });
});

test('--fix wraps a definition within its column and shortens a ruler', () => {
  const lines = [
    `// name   ${words(11)}`,
    '//        more',
    '// next   row',
    '',
    `// ── Title ${'─'.repeat(120)}`,
  ];
  expect(run(lines, '--fix').lines).toEqual([
    `// name   ${words(10)}`,
    `//        ${words(1)} more`,
    '// next   row',
    '',
    '// ── Title '.padEnd(110, '─'),
  ]);
});

test('--fix only reports tables, examples and comments next to code', () => {
  const lines = [`// name    type    ${words(12)}`, '//', `//   ${words(12)}`, `run(); // ${words(12)}`];
  expect(run(lines, '--fix')).toEqual({ status: 1, reported: [1, 3, 4], lines });
});
