/** The built command line in a pseudo-terminal, which util-linux's `script` provides. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { spawnBound } from '@quorate/testing/child';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const CTL = `'${process.execPath}' '${fileURLToPath(new URL('../bin/quoratectl.mjs', import.meta.url))}'`;
const hasScript = /util-linux/.test(spawnSync('script', ['--version'], { encoding: 'utf8' }).stdout ?? '');
const CLEAR = '\r\x1b[K';

describe.skipIf(!hasScript)('in a terminal', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'quorate-terminal-'));
  let server: ServerProcess;
  beforeAll(async () => {
    server = await startQuorate();
    await inTerminal('ctl put app/db/host old');
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(cwd, { recursive: true });
  });

  /** @param answer is typed as soon as the screen shows `prompt` */
  async function inTerminal(command, { env = {}, prompt, answer } = {}) {
    const child = spawnBound('script', ['-qec', `ctl() { ${CTL} "$@"; }; ${command}`, '/dev/null'], {
      cwd,
      env: { PATH: process.env.PATH, TERM: 'xterm', ETCDCTL_ENDPOINTS: server.endpoint, ...env },
    });
    let screen = '';
    child.stdout.on('data', (chunk) => {
      const wasAsked = screen.includes(prompt);
      screen += chunk;
      if (prompt !== undefined && !wasAsked && screen.includes(prompt)) child.stdin.write(answer);
    });
    await once(child, 'close');
    return screen;
  }

  test('output and errors have colour, unless NO_COLOR is set or they are redirected', async () => {
    expect(await inTerminal('ctl ls app/')).toContain('\x1b[34mapp/db/\x1b[39m');
    expect(await inTerminal('ctl frob')).toContain('\x1b[31mError:\x1b[39m');
    const plain = 'app/db/  (1 key)\r\n';
    expect(await inTerminal('ctl ls app/', { env: { NO_COLOR: '1' } })).toBe(plain);
    expect(await inTerminal('ctl ls app/ | cat')).toBe(plain);
  });

  test('the editor gets the terminal', async () => {
    const EDITOR = 'f() { test -t 0 && printf "new value? " && head -n 1 > "$1"; }; f';
    const screen = await inTerminal('ctl edit app/db/host; ctl get app/db/host', {
      env: { EDITOR },
      prompt: 'new value? ',
      answer: 'typed\n',
    });
    expect(screen).toMatch(/OK\r\napp\/db\/host\r\ntyped\r\n$/);
  });

  test.each([
    ['ctl export app/ > keys.jsonl', 'Exporting: 1 key (100%)'],
    ['ctl import keys.jsonl', 'Importing: '],
    ['ctl snapshot save saved.db', 'Saving: '],
    ['ctl snapshot restore saved.db --data-dir "$(mktemp -d -p .)/data"', 'Restoring: '],
  ])('%s shows its progress, and removes it', async (command, progress) => {
    const screen = await inTerminal(command);
    expect(screen).toContain(CLEAR + progress);
    expect(screen.split(CLEAR).at(-1)).not.toContain(progress);
    expect(await inTerminal(`{ ${command}; } 2>&1 | cat`)).not.toContain('\x1b');
  });

  test('a mirror shows its progress until it is interrupted', async () => {
    const command = `ctl make-mirror ${server.endpoint} --prefix app/ --dest-prefix copy/`;
    const screen = await inTerminal(command, { prompt: 'Mirroring: 1 key', answer: '\x03' });
    expect(screen).toContain(`${CLEAR}1\r\n`);
  });
});
