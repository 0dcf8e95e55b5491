// npm runs this in its copy of the repository when someone installs the git URL.
//
// pnpm runs it after every install in a checkout too, where a build is not wanted. For a git URL it also
// runs `prepack`, which builds.
import { existsSync, rmSync } from 'node:fs';

if (!process.env.npm_config_user_agent?.startsWith('pnpm/')) {
  const modules = new URL('../node_modules/', import.meta.url);
  // npm has installed the top manifest alone, in a layout that pnpm cannot take over.
  if (existsSync(new URL('.package-lock.json', modules))) rmSync(modules, { recursive: true });
  await import('./setup.mjs');
}
