// The address that packed manifests name as their repository. Run as a program, it prints that or fails.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** In npm's form and without credentials. Null for a clone of a local folder, or outside git. */
export function repositoryUrl() {
  const remote =
    process.env.QUORATE_REPOSITORY ||
    spawnSync('git', ['config', 'remote.origin.url'], { encoding: 'utf8' }).stdout?.trim() ||
    '';
  // Git also accepts scp's form, `user@host:path`.
  const address = remote.replace(/^git\+/, '').replace(/^([\w.-]+@[\w.-]+):\/?/, 'ssh://$1/');
  if (!/^(https?|ssh):/.test(address)) return null;
  const { protocol, host, pathname } = new URL(address);
  return `git+${protocol}//${protocol === 'ssh:' ? 'git@' : ''}${host}${pathname}`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const url = repositoryUrl();
  if (url !== null) console.log(url);
  else {
    console.error('The packages would name no repository. Set QUORATE_REPOSITORY or the remote "origin".');
    process.exitCode = 1;
  }
}
