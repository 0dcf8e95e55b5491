// Builds the whole package in the copy of the repository that an install from git makes.
//
// npm runs this as `prepare`. pnpm does so after every install in a checkout too, where a build is not
// wanted. For a git URL it also runs `prepack`, which passes `--pack`.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bin, root, run } from './run.mjs';
import { WHOLE_PACKAGE } from './whole-package.mjs';

/**
 * On Windows, this batch file has started the script. Afterwards cmd.exe opens it again and reads on from the
 * same position, so it must then hold the same bytes.
 */
function restoreAtExit(batchFile) {
  const bytes = readFileSync(batchFile);
  process.on('exit', () => {
    mkdirSync(bin, { recursive: true });
    writeFileSync(batchFile, bytes);
  });
}

if (process.argv.includes('--pack') || !process.env.npm_config_user_agent?.startsWith('pnpm/')) {
  const modules = join(root, 'node_modules');
  // npm has installed the top manifest alone, in a layout that pnpm cannot take over.
  if (existsSync(join(modules, '.package-lock.json'))) {
    // That includes the Node which runs this script. Windows can move a running program, but not delete it.
    if (process.platform === 'win32' && process.execPath.startsWith(modules))
      renameSync(process.execPath, join(root, 'node.exe.old'));
    if (existsSync(join(bin, 'node.cmd'))) restoreAtExit(join(bin, 'node.cmd'));
    rmSync(modules, { recursive: true });
  }
  run('node', [join(root, 'scripts', 'setup.mjs'), ...WHOLE_PACKAGE]);
}
