import type { VNode } from 'preact';
import { foldersOf, type Key, shown } from '../lib/keys.ts';
import { link, route } from '../lib/route.ts';

/** A key or a folder, with links to the folders around it. */
export function Path({ name }: { name: Key }): VNode {
  const { rev } = route.value.parameters;
  const folders = foldersOf(name).filter((folder) => folder !== name);
  return (
    <span class="path mono">
      {folders.map((folder, at) => (
        <a key={folder} href={link('keys', { prefix: folder, rev })}>
          {shown(folder.slice(folders[at - 1]?.length))}
        </a>
      ))}
      {shown(name.slice(folders.at(-1)?.length))}
    </span>
  );
}
