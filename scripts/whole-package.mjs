// Assembles `dist`: the package that `npm install GIT_URL` gives, with all of our packages inside it.
//
// A package manager installs only the top folder of a repository, and none of our packages beside it. So
// their builds are copied into `dist`, where they import each other by relative paths. The top manifest
// lists what they need from the registry; `tests/repository/repository.test.ts` keeps that list complete.
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';

const OUR_IMPORT = /(?<=\b(?:from |import |import\(|require\(|resolve\()['"])@quorate\/[\w/-]+/g;

export const manifestOf = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

/** What the whole package offers. */
export const WHOLE_PACKAGE = ['apps/quorate'];

export const wholePackageParts = (root) => withDependencies(root, WHOLE_PACKAGE);

/** The folders of these projects, and of all our packages that they need. */
export function withDependencies(root, paths) {
  const folders = new Set(paths.map((path) => join(root, path)));
  for (const folder of folders) {
    const ours = Object.keys(manifestOf(folder).dependencies ?? {}).filter((name) =>
      name.startsWith('@quorate/'),
    );
    for (const name of ours) folders.add(join(root, 'packages', basename(name)));
  }
  return [...folders];
}

export function assembleWholePackage(root) {
  const next = join(root, `dist.${process.pid}`);
  const entries = new Map();
  for (const folder of wholePackageParts(root)) {
    const { name, version, type, files, exports } = manifestOf(folder);
    const copy = join(next, basename(folder));
    const filter = (path) => !path.endsWith('.map') && !path.endsWith(`${sep}cjs`);
    for (const part of files) cpSync(join(folder, part), join(copy, part), { recursive: true, filter });
    writeFileSync(join(copy, 'package.json'), `${JSON.stringify({ name, version, type })}\n`);
    for (const [path, entry] of Object.entries(exports)) {
      const targets = typeof entry === 'string' ? { types: entry, default: entry } : entry;
      entries.set(name + path.slice(1), {
        code: join(copy, targets.default),
        // TypeScript finds a declaration by the name of the script that it would describe.
        types: join(copy, (targets.types ?? targets.default).replace(/\.d\.ts$/, '.js')),
      });
    }
  }
  for (const name of readdirSync(next, { recursive: true })) {
    if (!/\.([cm]?js|d\.ts)$/.test(name)) continue;
    const file = join(next, name);
    const relink = (specifier) => {
      const target = entries.get(specifier)?.[name.endsWith('.d.ts') ? 'types' : 'code'];
      return target === undefined ? specifier : `./${relative(dirname(file), target).replaceAll(sep, '/')}`;
    };
    writeFileSync(file, readFileSync(file, 'utf8').replace(OUR_IMPORT, relink));
  }
  rmSync(join(root, 'dist'), { recursive: true, force: true });
  renameSync(next, join(root, 'dist'));
}
