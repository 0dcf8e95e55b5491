import { execFileSync } from 'node:child_process';

const ROOT = new URL('../..', import.meta.url).pathname;

/** Fills `folder` with what a fresh clone would hold, plus the changes that are not yet committed. */
export function copyCheckout(folder: string): void {
  const script = 'git ls-files -zco --exclude-standard | xargs -0 cp --parents -t "$0"';
  execFileSync('sh', ['-c', script, folder], { cwd: ROOT });
}
