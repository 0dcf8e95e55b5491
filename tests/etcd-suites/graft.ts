/**
 * Adds one of our Go files to a package of etcd's, so that no patch has to quote etcd's code.
 *
 * A function or method of ours replaces the one of the same name. A line `//graft:replace "OLD" "NEW"`
 * replaces an expression throughout the package. Both rely on the layout that gofmt gives.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export function graft(folder: string, name: string, adapter: string): void {
  const functions = /^func (?:\(\w+ \*?(\w+)\) )?(\w+)\((?:.*\}$|[\s\S]*?^\}$)/gm;
  const ours = new Set([...adapter.matchAll(functions)].map(([, type, method]) => `${type}.${method}`));
  const words = [...adapter.matchAll(/^\/\/graft:replace "(.+)" "(.+)"$/gm)];
  for (const file of readdirSync(folder).filter((file) => /^(?!quorate_).*\.go$/.test(file))) {
    const before = readFileSync(join(folder, file), 'utf8');
    let text = before.replace(functions, (whole, type, method) =>
      ours.has(`${type}.${method}`) ? '' : whole,
    );
    for (const [, old, replacement] of words) text = text.replaceAll(old!, replacement!);
    if (text === before) continue;
    // Go refuses an import that nothing uses any more.
    const code = text.replace(/^\s*\/\/.*|^import \([^)]*\)/gm, '');
    const used = text.replace(/^\t(?!return )(?:(\w+) )?"(?:.*\/)?([\w-]+)"\n/gm, (line, alias, last) =>
      new RegExp(`(?<!\\w\\.?)${alias ?? (/^v\d$/.test(last) ? '\\w+' : last)}\\.[A-Z]`).test(code)
        ? line
        : '',
    );
    writeFileSync(join(folder, file), used);
  }
  writeFileSync(join(folder, `quorate_${name}`), adapter);
}
