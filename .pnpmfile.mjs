import { relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withCommonJs } from './scripts/commonjs.mjs';
import { repositoryUrl } from './scripts/repository.mjs';

const root = fileURLToPath(new URL('.', import.meta.url));

export const hooks = {
  beforePacking(manifest, folder) {
    const url = repositoryUrl();
    const repository = { type: 'git', url, directory: relative(root, folder).replaceAll(sep, '/') };
    return { ...withCommonJs(manifest), ...(url === null ? {} : { repository }) };
  },
};
