import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { repositoryUrl } from './scripts/repository.mjs';

const root = fileURLToPath(new URL('.', import.meta.url));

export const hooks = {
  beforePacking(manifest, folder) {
    const url = repositoryUrl();
    if (url === null) return manifest;
    return { ...manifest, repository: { type: 'git', url, directory: relative(root, folder) } };
  },
};
