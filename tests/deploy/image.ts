/**
 * Builds and runs deploy/Dockerfile without a container engine. It knows only the instructions that the file
 * uses, and throws on others. The host stands in for the image of the build stage.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { findProgram } from '@quorate/testing';
import { onTestFinished } from 'vitest';
import { Program } from '../clients/support/program.ts';
import { copyCheckout } from '../support/checkout.ts';

export const ROOT = new URL('../..', import.meta.url).pathname;

export interface Image {
  root: string;
  user: string;
  workdir: string;
  volume: string;
  env: Record<string, string>;
  command: string[];
  healthCheck: string[];
}

const shell = (script: string, cwd: string, env = process.env): string =>
  execFileSync('sh', ['-ec', script], { cwd, env, encoding: 'utf8', stdio: 'pipe' });

export function buildImage(folder: string): Image {
  const image: Image = {
    root: '',
    user: '0:0',
    workdir: '/',
    volume: '',
    env: {},
    command: [],
    healthCheck: [],
  };
  // Saves compiling again what this checkout has already built.
  const TURBO_CACHE_DIR = resolve(
    ROOT,
    shell('git rev-parse --git-common-dir', ROOT).trim(),
    '../.turbo/cache',
  );
  const text = readFileSync(join(ROOT, 'deploy/Dockerfile'), 'utf8').replaceAll('\\\n', '');
  for (const [line, instruction, rest = ''] of text.matchAll(/^(\w+) (.*)/gm)) {
    const here = join(image.root, image.workdir);
    switch (instruction) {
      case 'FROM':
        image.root = join(folder, rest.split(' ').at(-1)!);
        image.workdir = '/';
        break;
      case 'WORKDIR':
        image.workdir = rest;
        mkdirSync(join(image.root, rest), { recursive: true });
        break;
      case 'COPY':
        if (rest === '. .') copyCheckout(here);
        else copyFromStage(rest, folder, image.root);
        break;
      case 'RUN':
        shell(rest, here, { ...process.env, TURBO_CACHE_DIR });
        break;
      case 'ENV':
        Object.assign(image.env, Object.fromEntries([rest.split('=')]));
        break;
      case 'USER':
        image.user = rest;
        break;
      case 'VOLUME':
        image.volume = rest;
        break;
      case 'HEALTHCHECK':
        image.healthCheck = JSON.parse(rest.slice(rest.indexOf('[')));
        break;
      case 'CMD':
        image.command = JSON.parse(rest);
        break;
      case 'EXPOSE':
        break;
      default:
        throw new Error(`unsupported instruction: ${line}`);
    }
  }
  // An engine provides these mount points.
  shell('mkdir proc dev', image.root);
  return image;
}

function copyFromStage(words: string, folder: string, root: string): void {
  const [, stage, owner, from, to] = /^--from=(\w+) (?:--chown=(\S+) )?(\S+) (\S+)$/.exec(words)!;
  shell(`mkdir -p '${root}${to}'; cp -a ${stage}${from}/. '${root}${to}'`, folder);
  if (owner !== undefined) shell(`chown -R ${owner} '${root}${to}'`, folder);
}

/**
 * Runs a command as process 1 and as the image's user, with a read-only root and a new volume, until the test
 * ends. It shares the host's network.
 */
export function runInImage(
  image: Image,
  command: readonly string[],
  env: Record<string, string> = {},
): Program {
  const [uid, gid] = image.user.split(':');
  const variables = Object.entries({ ...image.env, ...env }).map((pair) => pair.join('='));
  const mounts = `mount --bind -o ro "$0" "$0"; cd "$0"
    mount -t proc proc proc; mount --rbind /dev dev; mount -t tmpfs tmp tmp
    mount -t tmpfs -o "$(stat -c uid=%u,gid=%g,mode=%a .${image.volume})" volume .${image.volume}
    exec "$@"`;
  // Changing the user clears the parent-death signal, so setpriv sets it again. It runs before the chroot.
  const asUser = ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--pdeathsig=KILL'];
  const mayChroot = ['--inh-caps=+sys_chroot', '--ambient-caps=+sys_chroot'];
  const enter = ['env', '-i', ...variables, findProgram('unshare')!, '--root=.', `--wd=${image.workdir}`];
  const program = new Program('unshare', [
    ...['--mount', '--pid', '--kill-child', 'sh', '-ec', mounts, image.root],
    ...[...asUser, ...mayChroot, ...enter, ...command],
  ]);
  onTestFinished(() => program.stop());
  return program;
}
